-- Requeues dead items of an instance and starts their retries afresh. retryable_attempt marks them for read-requeued.sql.
-- They become due before every waiting item, so that claims take them first. Their due times are a microsecond apart, in item
-- order, because each claim sorts all ties if queue_held_due predates V75. width_bucket finds an item's rank by binary search.
-- An item that a filter has rejected has not failed, so it gets the cause of a deferral.
-- Parameters: 1 instance · 2 whether all · 3 otherwise which items (bigint[])
-- Returns the number of requeued items.
-- Reads: queue_held by queue_held_dead, if all · Writes: queue_held by primary key; the concatenation rules out queue_held_dead
-- Locks: those rows. One that another transaction changes meanwhile is left as it is, and not counted.
with request as materialized (
    select a.instance,
           array(select k.no from ${schema}.queue_held k where a.everything and k.instance = a.instance and k.state = 'DEAD'
                 union all
                 select pg_catalog.unnest(a.items)
                 order by 1) as items,
           (select least(now(), min(w.due_at) - interval '1 microsecond') from ${schema}.queue_held w
             where w.instance = a.instance and w.state = 'WAITING' and w.due_at is not null) as last_due_at
      from (select ?::bigint as instance, ?::boolean as everything, ?::bigint[] as items) a
), requeued as (
    update ${schema}.queue_held h
       set state = 'WAITING', failures = 0, retryable_attempt = h.attempts, scheduled_retries = 0,
           due_at = (select r.last_due_at - pg_catalog.cardinality(r.items) * interval '1 microsecond' from request r)
                    + pg_catalog.width_bucket(h.no, (select r.items from request r)) * interval '1 microsecond',
           cause = case when h.rejected_attempt = h.attempts then 'deferred by the handler' else h.cause end
     where h.ctid = any (array(
           select d.ctid from request r
            cross join pg_catalog.unnest(r.items) n (no)
            cross join lateral (select k.ctid from ${schema}.queue_held k
                                 where k.instance = r.instance and k.no = n.no and k.state || '' = 'DEAD' for no key update) d))
    returning h.no)
select count(*) from requeued
