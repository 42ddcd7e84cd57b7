-- Requeues dead items of an instance and starts their retries afresh. retryable_attempt marks them for read-requeued.sql.
-- They become due before every waiting item, so that claims take them first.
-- An item that a filter has rejected has not failed, so it gets the cause of a deferral.
-- Parameters: 1 instance · 2 whether all · 3 otherwise which items (bigint[])
-- Returns the number of requeued items.
-- Reads, writes: queue_held, the instance's · Locks: those rows
with requeued as (
    update ${schema}.queue_held h
       set state = 'WAITING', due_at = f.due_at, failures = 0, retryable_attempt = h.attempts, scheduled_retries = 0,
           cause = case when h.rejected_attempt = h.attempts then 'deferred by the handler' else h.cause end
      from (select ?::bigint as instance, ?::boolean as everything, ?::bigint[] as items) a
     cross join lateral (select least(now(), min(w.due_at) - interval '1 microsecond') as due_at from ${schema}.queue_held w
                          where w.instance = a.instance and w.state = 'WAITING' and w.due_at is not null) f
     where h.instance = a.instance and h.state = 'DEAD' and (a.everything or h.no = any (a.items))
    returning h.no)
select count(*) from requeued
