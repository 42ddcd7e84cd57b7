-- Returns those of the ids that are failing, or that a refresh has yet to load or to delete. Returns all of them while another version
-- of the definition holds the lock, while a refresh has not listed its ids, and while it has too many left to search.
-- Parameters: 1 definition · 2 this node's fingerprint · 3 ids
with p (definition, fingerprint, ids) as (select ?::text, ?::text, ?::text[]),
jobs as materialized (select j.* from ${schema}.document_job j, p where j.definition = p.definition),
everything (pending) as (
    select not exists (select from ${schema}.document_definition d, p where d.name = p.definition and d.fingerprint = p.fingerprint)
        or exists (select from jobs j
                    where (j.state = 'waiting' and (j.keys is null or j.lookup is not null)) or j.total - j.done > 50000)
)
select unnest(p.ids) from p where (select pending from everything)
union all
select listed.id
  from (select unnest(j.keys) from jobs j where j.state = 'waiting'
        union all
        select unnest(g.ids) from ${schema}.document_page g join jobs j on j.no = g.job
        union all
        select f.id from ${schema}.document_failure f, p where f.definition = p.definition) listed (id)
 where not (select pending from everything) and (listed.id in (select unnest(p.ids) from p)) is true
