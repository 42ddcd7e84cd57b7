-- Requeues a queue's dead items that are due under a retry schedule, as queue/requeue-dead.sql does.
-- Releases before V39 did not set retryable_attempt, so an item that died of expired leases is recognized by the cause that it writes.
-- Parameters: 1 intervals in microseconds (bigint[]) · 2 queue name · 3 limit
-- Returns the number of items.
-- Reads: queue_held by queue_held_dead, queue_instance, queue · Writes: queue_held · Locks: the due rows, skipping locked ones
with due as materialized (
    select h.instance, h.no
      from (select ?::bigint[] as micros) s
      join ${schema}.queue q on q.name = ?
      join ${schema}.queue_instance i on i.queue = q.no and i.removed_at is null
      join ${schema}.queue_held h on h.instance = i.no and h.state = 'DEAD'
     where (h.retryable_attempt = h.attempts or h.cause = 'its lease was over')
       and h.held_at <= pg_catalog.statement_timestamp()
               - s.micros[least(h.scheduled_retries + 1, pg_catalog.cardinality(s.micros))] * interval '1 microsecond'
     limit ?
       for no key update of h skip locked
), requeued as (
    update ${schema}.queue_held h
       set state = 'WAITING', due_at = now(), failures = 0, retryable_attempt = h.attempts, scheduled_retries = h.scheduled_retries + 1
      from due d
     where h.instance = d.instance and h.no = d.no
    returning h.no
)
select count(*) from requeued
