-- Reads which backend serves this session.
-- Parameters: none
-- Reads: pg_stat_activity · Locks: nothing
select a.pid, a.backend_start from pg_catalog.pg_stat_activity a where a.pid = pg_catalog.pg_backend_pid()
