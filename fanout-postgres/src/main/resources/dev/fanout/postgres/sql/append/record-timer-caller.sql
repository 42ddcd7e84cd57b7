-- Records that a child's handler uses timers, in the caller's transaction. Returns whether an earlier transaction has committed that.
-- Reads: timer_caller by a range of the primary key · Writes: timer_caller, once · Locks: the session's own row
with known as materialized (
    select c.recorded_at from ${schema}.timer_caller c where c.child = :child
), added as (
    insert into ${schema}.timer_caller (child) select :child where not exists (select from known) on conflict do nothing
)
select exists (select from known k where k.recorded_at <> pg_catalog.now())
