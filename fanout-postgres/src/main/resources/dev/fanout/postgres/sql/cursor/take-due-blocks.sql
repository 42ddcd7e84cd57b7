-- Counts a retry for the entities that are parked for a queue's instances and due under a retry schedule. The caller unparks them.
-- Parameters: 1 intervals in microseconds (bigint[]) · 2 queue name · 3 limit
-- Returns the instance id, and the entity's tenant, type and id.
-- Reads: queue_block by queue_block_place; queue_instance, entity by their keys · Writes: queue_block · Locks: the due rows, skipping locked ones
with due as materialized (
    select b.instance, b.entity_no, i.id
      from (select ?::bigint[] as micros) s
      join ${schema}.queue q on q.name = ?
      join ${schema}.queue_block b on b.queue = q.no and b.parked
      join ${schema}.queue_instance i on i.no = b.instance and i.removed_at is null
     where b.tried_at <= pg_catalog.statement_timestamp()
               - s.micros[least(b.scheduled_retries + 1, pg_catalog.cardinality(s.micros))] * interval '1 microsecond'
     limit ?
       for no key update of b skip locked
), counted as (
    update ${schema}.queue_block b
       set tried_at = pg_catalog.clock_timestamp(), scheduled_retries = b.scheduled_retries + 1
      from due d
     where b.instance = d.instance and b.entity_no = d.entity_no
    returning d.id, b.entity_no
)
select c.id, t.tenant, t.type, t.id
  from counted c
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = c.entity_no limit 1) t
