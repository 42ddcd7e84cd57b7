-- Reads the states of an entity's items in the instances of a queue (see EventOutcomes.itemStates). The columns are those of read-outcomes.sql.
-- An acknowledgement leaves no row, so an item is done if it was enqueued and is in no other state. That needs a single snapshot.
-- LIKE '%' implies the predicate of the _reference indexes (see delete-generated-entities.sql).
-- Reads: the entity's rows of each table, by index; queue_instance, queue and queue_flight by primary key · Locks: nothing
with items (instance, version, state, since, cause) as (
    select w.instance, w.version,
           case when w.no = any ((select f.items from ${schema}.queue_flight f
                                   where f.instance = w.instance order by f.step desc limit 1)::bigint[])
                then 'CLAIMED' else 'WAITING' end, w.enqueued_at, null
      from ${schema}.queue_item w where w.entity_no = :entity and w.tenant like '%'
    union all
    select h.instance, h.version, case h.state when 'DEAD' then 'DEAD' when 'IN_FLIGHT' then 'CLAIMED' else 'WAITING' end, h.held_at, h.cause
      from ${schema}.queue_held h where h.entity_no = :entity and h.tenant like '%'
    union all
    select b.instance, u.version, case when b.parked then 'PARKED' else 'WAITING' end, b.tried_at, b.cause
      from ${schema}.queue_block b
     cross join lateral (select k.version from ${schema}.queue_undecided k
                          where k.instance = b.instance and k.entity_no = b.entity_no offset 0) u
     where b.entity_no = :entity and b.tenant like '%'
    union all
    select o.instance, o.version, o.outcome, o.decided_at, o.cause from ${schema}.event_outcome o where o.entity_no = :entity
    union all
    select d.instance, d.version, 'DONE', null, null from ${schema}.queue_delivered d where d.entity_no = :entity and d.tenant like '%'
    union all
    select r.instance, 0, 'DONE', null, null from ${schema}.queue_receipt r where r.entity_no = :entity
)
select i.id, n.version, n.state, 0, (extract(epoch from n.since) * 1000000)::bigint, n.cause
  from (select t.*, row_number() over (partition by t.instance order by t.version desc, t.state = 'DONE') as nth from items t) n
 cross join lateral (select k.id, k.queue, k.removed_at from ${schema}.queue_instance k where k.no = n.instance limit 1) i
 where (n.state <> 'DONE' or n.nth = 1) and i.removed_at is null and i.queue = (select q.no from ${schema}.queue q where q.name = :queue)
 order by n.version, i.id collate "C"
