-- Cancels a delivery's statement, if a wrapper hides the driver's connection.
-- Parameters: 1 the backend's pid
-- Reads: nothing · Locks: nothing
select pg_catalog.pg_cancel_backend(?)
