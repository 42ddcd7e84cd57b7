-- Notifies all nodes of a requeue or discard request.
-- Parameters: 1 channel
-- Reads: nothing · Locks: nothing before the commit
select pg_catalog.pg_notify(?, '')
