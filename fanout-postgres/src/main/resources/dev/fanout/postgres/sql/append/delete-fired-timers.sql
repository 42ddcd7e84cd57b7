-- Deletes timers that the transaction has locked. Lifts the lock timeout, because a commit with NOTIFY waits for a cluster-wide lock.
-- Parameters: 1 tenants · 2 keys (text[])
-- Writes: timer by primary key · Locks: no further ones
delete from ${schema}.timer t
 where t.ctid = any (array(select l.ctid from unnest(?::text[], ?::text[]) g (tenant, key)
                            cross join lateral (select o.ctid from ${schema}.timer o where o.tenant = g.tenant and o.key = g.key limit 1) l));
select pg_catalog.set_config('lock_timeout', '0', true)
