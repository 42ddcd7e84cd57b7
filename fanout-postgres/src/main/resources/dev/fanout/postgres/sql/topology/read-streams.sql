-- Reads all streams, including those that other processes declared.
-- Parameters: none
-- Reads: stream (small) · Locks: nothing · Index: none needed
select no, name, entity_types, partitions, sealed_sets, partitioner, lane, history,
       (extract(epoch from retention) * 1000000)::bigint as retention
  from ${schema}.stream
 order by no
