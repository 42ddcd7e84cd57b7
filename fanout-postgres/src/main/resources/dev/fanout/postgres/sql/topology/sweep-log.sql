-- Deletes records of deleted streams, which appear if a process keeps appending to one. Only on the primary.
-- Parameters: 1 row limit
-- Reads: log, skip scan, one primary key probe per stream; stream · Writes: log · Locks: those rows
with recursive streams (no) as (
    (select l.stream from ${schema}.log l order by l.stream limit 1)
    union all
    select (select l.stream from ${schema}.log l where l.stream > k.no order by l.stream limit 1)
      from streams k where k.no is not null
), deleted_stream as (
    select k.no from streams k
     where k.no is not null
       and not pg_catalog.pg_is_in_recovery()
       and not exists (select from ${schema}.stream s where s.no = k.no)
     limit 1
)
delete from ${schema}.log
 where ctid = any (array(select l.ctid from ${schema}.log l where l.stream = (select g.no from deleted_stream g) limit ?))
