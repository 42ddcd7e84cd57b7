-- Releases a lane's wake lock, so that appends notify again.
-- Parameters: 1 the lock's key (ChannelNames)
-- Reads: nothing · Locks: releases the advisory lock of the session
-- Returns 1 if the session held it, else 0 (and a warning).
select pg_catalog.pg_advisory_unlock(?)::int
