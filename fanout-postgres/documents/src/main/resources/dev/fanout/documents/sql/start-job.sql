-- Stores a job's ids in pages. The caller replaces the placeholder with a query of one text column.
-- Parameters: those of the query, and then: page size · job · job
with listed as (
    select (row_number() over () - 1) as n, i.id from (${ids}) i (id)
), paged as (
    select l.n / ? as no, array_agg(l.id) as ids from listed l group by 1
), stored as (
    insert into ${schema}.document_page (job, deleting, no, ids) select ?, false, p.no, p.ids from paged p
    returning cardinality(ids) as ids
)
update ${schema}.document_job
   set state = 'running', error = null, total = (select coalesce(sum(ids), 0) from stored), served_at = clock_timestamp(),
       keys = case when keys is not null then '{}'::text[] end
 where no = ?
