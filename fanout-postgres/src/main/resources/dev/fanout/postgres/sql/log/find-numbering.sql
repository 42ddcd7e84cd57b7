-- Says whether a lane has a stream that numbers the events of each tenant.
-- Parameters: 1 lane
-- Reads: stream (all of its few rows) · Locks: nothing · Index: none needed
-- To be asked under the lane's lease: whoever stores such a stream later raises the lease's token (raise-lanes.sql).
select exists (select from ${schema}.stream s where s.lane = ? and s.partitioner = 'tenant-1')
