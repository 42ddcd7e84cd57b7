-- Returns whether a lane has a stream that numbers the events of each tenant.
-- Parameters: 1 lane
-- Reads: stream (all of its few rows) · Locks: nothing · Index: none needed
-- Run it under the lane's lease: a process that registers such a stream later raises the lease's token (raise-lanes.sql).
select exists (select from ${schema}.stream s where s.lane = ? and s.partitioner = 'tenant-1')
