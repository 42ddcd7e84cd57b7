-- Resets cursors that are beyond the end of their log to that end, so that they do not skip new records. Their anchors move too,
-- which preserves the counts. MUST follow raise-all-tokens.sql in the same transaction, so that no owner moves a cursor
-- concurrently.
-- Parameters: none
-- Reads: attachment, stream (small); cursor and log, one backward probe of the primary key per partition · Writes: cursor (insert)
-- Locks: the new rows
insert into ${schema}.cursor
       (attachment, partition, step, position, anchor, applied, gated, skipped, filtered, parked, discarded, lost)
select c.attachment, c.partition, c.step + 1, e.position, c.anchor - (c.position - e.position),
       c.applied, c.gated, c.skipped, c.filtered, c.parked, c.discarded, c.lost
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select * from ${schema}.cursor k
                      where k.attachment = a.no and k.partition = p.partition
                      order by k.step desc limit 1) c
 cross join lateral (select coalesce((select l.position + 1 from ${schema}.log l
                                       where l.stream = s.no and l.partition = p.partition
                                       order by l.position desc limit 1), 0) as position) e
 where a.detached_at is null and c.position > e.position
