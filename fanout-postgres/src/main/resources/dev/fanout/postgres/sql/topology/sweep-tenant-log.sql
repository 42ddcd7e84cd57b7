-- Deletes tenant log rows of deleted streams, left by events published during the deletion. Only on the primary.
-- Parameters: 1 row limit
-- Reads: tenant_log, skip scan, one primary key probe per stream; stream · Writes: tenant_log · Locks: those rows
with recursive streams (no) as (
    (select l.stream from ${schema}.tenant_log l order by l.stream limit 1)
    union all
    select (select l.stream from ${schema}.tenant_log l where l.stream > k.no order by l.stream limit 1)
      from streams k where k.no is not null
), deleted_stream as (
    select k.no from streams k
     where k.no is not null
       and not pg_catalog.pg_is_in_recovery()
       and not exists (select from ${schema}.stream s where s.no = k.no)
     limit 1
)
delete from ${schema}.tenant_log
 where ctid = any (array(select l.ctid from ${schema}.tenant_log l where l.stream = (select g.no from deleted_stream g) limit ?))
