-- Turns the absent documents of a pass into a held refresh, as decide-deletions.sql leaves one.
-- Parameters: 1 definition · 2 pass · 3 page size
with p (definition, pass, page) as (select ?::text, ?::bigint, ?::integer),
taken as (
    delete from ${schema}.document_difference f using p
     where f.definition = p.definition and f.checksum is null and f.pass = p.pass
    returning f.id
), absent as (
    select a.id, row_number() over () - 1 as n from (table taken except select ${schema}.document_held_ids(p.definition) from p) a
), job as (
    insert into ${schema}.document_job (definition, reason, keys, state, total, done, deletions)
    select p.definition, 'missed', '{}', 'held', c.n, c.n, c.n from p, (select count(*) from absent) c (n) where c.n > 0
    returning no
)
insert into ${schema}.document_page (job, deleting, no, ids)
select j.no, true, a.n / p.page, array_agg(a.id) from job j, absent a, p group by 1, 3
