-- Counts the records of the stream :former that move-child.sql would copy for :child and its generations, up to :limit.
-- Counts rows, not positions, because the retention may have removed the records at a cursor.
-- Reads: attachment (small); stream by its key; cursor, one probe per partition; log from the cursors on · Locks: nothing
with bounds as materialized (
    select n.partition,
           min(coalesce((select k.position from ${schema}.cursor k
                          where k.attachment = a.no and k.partition = n.partition order by k.step desc limit 1), 0)) as unread
      from ${schema}.attachment a
      join ${schema}.stream s on s.no = a.stream
     cross join lateral pg_catalog.generate_series(0, s.partitions - 1) n (partition)
     where a.stream = :former::integer and pg_catalog.split_part(a.child, '@', 1) = :child::text and a.detached_at is null
     group by n.partition
)
select count(*)
  from (select from bounds b
         cross join lateral (select from ${schema}.log k
                              where k.stream = :former::integer and k.partition = b.partition and k.position >= b.unread
                              order by k.position limit :limit::integer) l
         limit :limit::integer) r
