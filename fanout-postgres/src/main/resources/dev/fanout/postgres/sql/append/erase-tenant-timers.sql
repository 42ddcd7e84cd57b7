-- Deletes up to 1,000 timers of a tenant. MUST wait for the first lock only: a second wait could deadlock with the application.
-- Parameters: 1 tenant
-- Writes: timer by a range of its primary key · Locks: those timers, waiting up to 30 seconds
select pg_catalog.set_config('lock_timeout', '30s', true);
with first as materialized (
    select o.tenant, o.key from ${schema}.timer o where o.tenant = ? order by o.key limit 1 for update
), batch as materialized (
    select t.tenant, t.key from first f
     cross join lateral (select o.tenant, o.key from ${schema}.timer o
                          where o.tenant = f.tenant and o.key >= f.key order by o.key limit 1000 for update skip locked) t
)
select count(*) from batch b where ${schema}.cancel_timer(b.tenant, b.key)
