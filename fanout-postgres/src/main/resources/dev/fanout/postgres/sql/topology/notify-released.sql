-- Notifies all nodes that they may have leases to acquire or workers to stop.
-- Parameters: 1 channel
-- Reads: nothing · Locks: nothing before the commit
select pg_catalog.pg_notify(?, '')
