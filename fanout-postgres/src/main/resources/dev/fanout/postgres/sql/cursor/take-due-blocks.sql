-- Counts a retry for the entities that are parked for a queue's instances and due under a retry schedule. The caller unparks them.
-- :stale_micros is null for a declared schedule, or else the age at which automatic retries end. :step is 0 for a retry that does not count.
-- Returns the instance id, and the entity's tenant, type and id.
-- Reads: queue_block by queue_block_place; queue_instance, entity by their keys · Writes: queue_block · Locks: the due rows, skipping locked ones
with due as materialized (
    select b.instance, b.entity_no, i.id
      from (select :micros::bigint[] as micros, :stale_micros::bigint * interval '1 microsecond' as stale_after) s
      join ${schema}.queue q on q.name = :queue
      join ${schema}.queue_block b on b.queue = q.no and b.parked
      join ${schema}.queue_instance i on i.no = b.instance and i.removed_at is null
     where b.tried_at <= pg_catalog.statement_timestamp()
               - s.micros[least(b.scheduled_retries + 1, pg_catalog.cardinality(s.micros))] * interval '1 microsecond'
       and (s.stale_after is null or b.automatic and b.scheduled_retries < pg_catalog.cardinality(s.micros)
                                     and b.tried_at > pg_catalog.statement_timestamp() - s.stale_after)
     limit :limit
       for no key update of b skip locked
), counted as (
    update ${schema}.queue_block b
       set tried_at = pg_catalog.clock_timestamp(), scheduled_retries = b.scheduled_retries + :step
      from due d
     where b.instance = d.instance and b.entity_no = d.entity_no
    returning d.id, b.entity_no
)
select c.id, t.tenant, t.type, t.id
  from counted c
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = c.entity_no limit 1) t
