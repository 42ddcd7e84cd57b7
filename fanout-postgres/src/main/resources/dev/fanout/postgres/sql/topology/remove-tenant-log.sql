-- Deletes the tenant log of a stream that is being deleted.
-- Parameters: 1 stream · 2 limit
-- Writes: tenant_log · Locks: those rows · Index: tenant_log_pkey
delete from ${schema}.tenant_log
 where ctid = any (array(select l.ctid from ${schema}.tenant_log l where l.stream = ? limit ?))
