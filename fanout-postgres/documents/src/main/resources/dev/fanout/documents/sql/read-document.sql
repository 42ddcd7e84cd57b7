-- Returns whether a document fails, and its tenant if it exists.
-- Parameters: 1 definition · 2 id
select exists (select from ${schema}.document_failures f where f.definition = p.definition and f.id = p.id),
       (select k.tenant from ${schema}.document_id k where k.definition = p.definition and k.id = p.id)
  from (select ?::text, ?::text) p (definition, id)
