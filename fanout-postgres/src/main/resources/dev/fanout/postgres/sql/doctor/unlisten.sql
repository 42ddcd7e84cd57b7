-- Stops listening, before the connection returns to its pool.
-- Parameters: none. The caller replaces ${channel}, as for listen.sql.
-- Reads: nothing · Locks: nothing
unlisten ${channel}
