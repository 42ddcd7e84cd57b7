-- Compares the documents of a Java loader by their digests, so that an unchanged one is never sent.
-- Parameters: the first nine of document_publish
select action, ids, id, tenant, digest
  from ${schema}.document_publish(?::text, ?::text[], ?::boolean, ?::boolean, ?::integer[], ?::text, ?::text[], ?::text[], ?::text[], null, null)
