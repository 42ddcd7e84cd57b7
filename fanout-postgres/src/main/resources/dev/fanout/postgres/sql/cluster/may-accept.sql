-- Returns whether this role may store an acceptance. The appender role may only delete a report.
-- Reads: attachment, one row · Locks: nothing
select pg_catalog.has_column_privilege(a.tableoid, 'declared', 'update') from ${schema}.attachment a limit 1
