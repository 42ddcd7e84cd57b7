-- Reads the time from which a stream's log is complete, if retention has removed records.
-- Parameters: 1 stream
-- Reads: stream, log: one probe of the primary key per partition · Locks: nothing
-- Returns the publication time (microseconds) of the oldest record in the most truncated partition; null if no record was
--   removed.
select (date_part('epoch', max(o.committed_at)) * 1000000)::bigint
  from ${schema}.stream s
 cross join lateral generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select l.position, l.committed_at from ${schema}.log l
                      where l.stream = s.no and l.partition = p.partition
                      order by l.position limit 1) o
 where s.no = ? and o.position > 0
