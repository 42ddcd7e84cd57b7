-- Records a child's previous attachment, and its still needed predecessors, so that their gates are kept until the new cursor
-- reaches the current end of the log. The gates identify events delivered ahead of the cursor, which are redelivered as replays.
-- A cursor at the end needs none, unless the child needs a rebuild: a stream repeats all events when its publishing child is
-- attached again.
-- A partition's owner delivers until it learns of the change, also records that are published later. Its range therefore stays open
-- (the largest bigint) until close-predecessors.sql ends it. MUST run after the child's tokens are raised, so that no owner is missed.
-- Parameters: 1 previous attachment · 2 the same · 3 attachment
-- Reads: attachment, stream, predecessor, lease; cursor and log, one backward probe of the primary key per partition
-- Writes: predecessor · Locks: the new rows
insert into ${schema}.predecessor (attachment, partition, before, until)
select a.no, p.partition, b.before, b.until
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select c.position from ${schema}.cursor c
                      where c.attachment = a.no and c.partition = p.partition
                      order by c.step desc limit 1) c
 cross join lateral (
    select ?::integer as before, case when ${include:has-revoked-owner} then 9223372036854775807
                                      else ${include:log-end} end as until
    union all
    select e.before, e.until from ${schema}.predecessor e where e.attachment = ? and e.partition = p.partition
 ) b
 where a.no = ? and (a.needs_rebuild or b.until > c.position)
