-- Locks and returns the oldest due timers, and locks their entities.
-- Parameters: 1 limit · 2 byte limit
-- Reads: timer by timer_fire_at and primary key; entity and erasure by their keys · Locks: timers and entities, without waiting
with candidate as not materialized (
    select t.tenant, t.key, t.entity_type, t.entity_id, t.fire_at from ${schema}.timer t
     where t.fire_at <= pg_catalog.statement_timestamp()
     order by t.fire_at offset 0
)
${include:claim-timers}
