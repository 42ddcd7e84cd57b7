-- Deletes an event's items in the instances of a queue where it has failed, is deferred or is dead, and counts them as discarded.
-- Returns NO_ANSWER if an instance has it in flight, because the entity's next call must not overlap that one; nothing is deleted then.
--   Otherwise DISCARDED, NOT_FAILING if it only waits for first calls, or APPLIED if no instance has it.
-- Only an operator's request runs it, so it may read the whole backlog of the tenant's instances.
-- Reads: queue and entity by name; queue_instance by queue_instance_id; queue_held and queue_item by a range of the primary key
-- Writes: queue_held, queue_instance · Locks: the instances in order, as discard-dead.sql, then the items
with instances as materialized (
    select i.no as instance, e.no as entity_no
      from ${schema}.queue q
      join ${schema}.queue_instance i on i.queue = q.no and i.tenant = :tenant and i.removed_at is null
     cross join lateral (select k.no from ${schema}.entity k where k.tenant = i.tenant and k.type = :type and k.id = :id limit 1) e
     where q.name = :queue
), held as materialized (
    select i.instance, h.no, h.state, h.attempts, h.state <> 'IN_FLIGHT' and (h.cause is not null or h.due_at > now()) as fails
      from instances i
     cross join lateral (select k.* from ${schema}.queue_held k
                          where k.instance = i.instance and k.entity_no = i.entity_no and k.version = :version offset 0) h
), running as materialized (
    select from held h where h.state = 'IN_FLIGHT'
    union all
    select from instances i
     cross join lateral (select f.items from ${schema}.queue_flight f where f.instance = i.instance order by f.step desc limit 1) f
     cross join unnest(f.items) t (no)
     cross join lateral (select w.entity_no, w.version from ${schema}.queue_item w where w.instance = i.instance and w.no = t.no limit 1) w
     where w.entity_no = i.entity_no and w.version = :version
), locked as materialized (
    select i.no from ${schema}.queue_instance i
     where i.no = any (array(select h.instance from held h where h.fails)) and not exists (select from running)
     order by i.no for no key update
), deleted as (
    -- MUST compare the attempt, because a consumer may have claimed the item meanwhile.
    delete from ${schema}.queue_held k
     using held h
     where k.instance = h.instance and k.no = h.no and k.attempts = h.attempts and h.instance = any (array(select l.no from locked l))
    returning k.instance, k.entity_no
), counted as (
    update ${schema}.queue_instance i set discarded = i.discarded + 1 where i.no = any (array(select d.instance from deleted d))
)
select case when pg_catalog.cardinality(d.instances) > 0 then 'DISCARDED'
            when exists (select from running) or exists (select from held h where h.fails) then 'NO_ANSWER'
            when exists (select from held)
                 or exists (select from instances i
                             cross join lateral (select from ${schema}.queue_item w
                                                  where w.instance = i.instance and w.entity_no = i.entity_no and w.version = :version
                                                  limit 1) w) then 'NOT_FAILING'
            else 'APPLIED' end,
       -- Each function takes a snapshot of its own, which shows the deletion.
       ${schema}.lock_held(d.instances, d.entities), ${schema}.follow(d.instances, d.entities)
  from (select pg_catalog.array_agg(x.instance) as instances, pg_catalog.array_agg(x.entity_no) as entities from deleted x) d
