-- Returns whether a lane has a stream that numbers the events of each tenant, and the lane's repartitioned streams.
-- Parameters: 1 lane
-- Reads: stream (all of its few rows) · Locks: nothing · Index: none needed
-- Run it under the lane's lease: a process that registers such a stream or repartitions a stream later raises the lease's token
-- (raise-lanes.sql).
select coalesce(pg_catalog.bool_or(s.partitioner = 'tenant-1'), false),
       coalesce(pg_catalog.array_agg(s.no) filter (where s.sealed_sets <> '{}'), '{}')
  from ${schema}.stream s
 where s.lane = ?
