-- Deletes one timer of an entity. MUST wait for one lock only: a second wait could deadlock with the application.
-- Parameters: 1 entity id · 2 entity type · 3 tenant
-- Writes: timer by timer_entity; the concatenation rules out the primary key · Locks: that timer, waiting up to 30 seconds
select pg_catalog.set_config('lock_timeout', '30s', true);
with first as materialized (
    select o.tenant, o.key from ${schema}.timer o where o.entity_id = ? and o.entity_type = ? and o.tenant || '' = ? limit 1 for update
)
select count(*) from first f where ${schema}.cancel_timer(f.tenant, f.key)
