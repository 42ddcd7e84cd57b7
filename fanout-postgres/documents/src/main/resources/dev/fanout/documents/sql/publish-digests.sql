-- Compares the documents of a Java loader by their digests, so that an unchanged one is never sent.
-- Parameters: those of clear-suspects.sql · the first nine of document_publish
with cleared as (${clear})
select action, ids, id, tenant, digest
  from ${schema}.document_publish(?::text, ?::text[], ?::boolean, ?::boolean, ?::integer[], ?::text, ?::text[], ?::text[], ?::text[], null, null)
