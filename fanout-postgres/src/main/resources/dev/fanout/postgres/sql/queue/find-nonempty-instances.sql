-- Finds a queue's instances that have pending items, ordered by number.
-- Parameters: 1 instance number to start after · 2 queue name · 3 limit
-- Returns number, tenant, id.
-- Reads: queue_item, one probe per non-empty instance of any queue; due rows of queue_held · Locks: nothing
-- The scan skips from instance to instance, so queue depth does not affect its cost. While an old snapshot is open, it also reads
-- the dead rows of drained instances, so callers cache the result and poll rarely.
-- The start MUST be a subquery: as a join it becomes a filter that reads every item of the preceding instances.
with recursive request as materialized (
    select ?::bigint as last, (select q.no from ${schema}.queue q where q.name = ?) as queue, ?::integer as most
), nonempty (instance) as (
    (select i.instance from ${schema}.queue_item i where i.instance > (select a.last from request a) order by i.instance, i.no limit 1)
    union all
    select n.instance from nonempty l
     cross join lateral (select i.instance from ${schema}.queue_item i where i.instance > l.instance order by i.instance, i.no limit 1) n
), waiting as (
    -- In probe order, so that the scan stops at the limit.
    select i.no, i.tenant, i.id
      from nonempty l
     cross join lateral (select i.no, i.tenant, i.id, i.queue, i.removed_at from ${schema}.queue_instance i where i.no = l.instance limit 1) i
     where i.queue = (select a.queue from request a) and i.removed_at is null
     limit (select a.most from request a)
), due as (
    select i.no, i.tenant, i.id
      from (select distinct h.instance from ${schema}.queue_held h where h.due_at <= now() and h.instance > (select a.last from request a)) h
      join ${schema}.queue_instance i on i.no = h.instance
     where i.queue = (select a.queue from request a) and i.removed_at is null
)
select w.no, w.tenant, w.id from waiting w
union
select d.no, d.tenant, d.id from due d
 order by no
 limit (select a.most from request a)
