-- Reads the process id of the backend that runs this statement. Behind a transaction pooler it can differ from one transaction to the next.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.pg_backend_pid()
