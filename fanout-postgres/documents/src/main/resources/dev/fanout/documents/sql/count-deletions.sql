-- Returns how many of a job's deferred deletions still exist as documents, the number of all documents, and whether those deletions
-- include most of the held ones.
-- Parameters: 1 job · 2 definition
with p (job, definition) as (select ?::bigint, ?::text),
deferred as materialized (
    select i.id
      from p
      join ${schema}.document_page g on g.job = p.job
     cross join lateral unnest(g.ids) i (id)
      join ${schema}.document_id k on k.definition = p.definition and k.id = i.id
), held as materialized (
    select distinct h.id from p, ${schema}.document_held_ids(p.definition) h (id)
)
select (select count(*) from deferred), d.documents,
       2 * (select count(*) from (table deferred intersect table held) again) > (select count(*) from held)
  from p
  join ${schema}.document_definition d on d.name = p.definition
