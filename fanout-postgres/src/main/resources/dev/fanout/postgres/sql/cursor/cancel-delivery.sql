-- Cancels a delivery's statement. Unlike the driver's cancel request, this passes every proxy.
-- Parameters: 1 the backend's pid
-- Reads: nothing · Locks: nothing
select pg_catalog.pg_cancel_backend(?)
