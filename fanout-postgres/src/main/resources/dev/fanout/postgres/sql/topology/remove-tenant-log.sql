-- Removes what a stream that is being deleted holds by tenant.
-- Parameters: 1 stream · 2 how many at the most
-- Writes: tenant_log · Locks: those rows · Index: tenant_log_pkey
delete from ${schema}.tenant_log
 where ctid = any (array(select l.ctid from ${schema}.tenant_log l where l.stream = ? limit ?))
