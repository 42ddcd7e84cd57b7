-- Fails with FO003 if a partition's log ends before the tail that the relay has cached, which means that the database
-- lost commits.
-- Parameters: 1 streams (int[]) · 2 partitions (int[]) · 3 the cached tails, as the position after the last record
--   (bigint[])
-- Reads: log, one backward probe of the primary key per cached partition · Locks: nothing
-- Checks all partitions, not only those of the batch, so that a loss in one is detected before another advances. MUST
-- precede publish.sql, whose rows would hide a lost tail.
select ${schema}.demand(false, 'FO003',
           pg_catalog.format('the log of stream %s, partition %s ends before %s, but was published up to %s',
                             r.stream, r.partition, coalesce(h.position + 1, 0), r.tail))
  from unnest(?::integer[], ?::integer[], ?::bigint[]) r (stream, partition, tail)
  left join lateral (select l.position from ${schema}.log l
                      where l.stream = r.stream and l.partition = r.partition
                      order by l.position desc limit 1) h on true
 where coalesce(h.position + 1, 0) < r.tail
