-- Makes an instance's failed, deferred and released items due. urgent_attempt marks them for read-next-retries.sql.
-- Their due times differ, as in requeue-dead.sql.
-- Parameters: 1 instance
-- Returns their number.
-- Reads, writes: queue_held by queue_held_due · Locks: those rows, except ones that a consumer is claiming
with waiting as materialized (
    select pg_catalog.array_agg(l.ctid) as places, pg_catalog.array_agg(l.no order by l.no) as items
      from (select k.ctid, k.no from ${schema}.queue_held k
             where k.instance = ? and k.state = 'WAITING' and k.due_at is not null
               for no key update skip locked) l
), urgent as (
    update ${schema}.queue_held h
       set urgent_attempt = h.attempts,
           due_at = least(h.due_at, now() - (select pg_catalog.cardinality(w.items) from waiting w) * interval '1 microsecond'
                                    + pg_catalog.width_bucket(h.no, (select w.items from waiting w)) * interval '1 microsecond')
     where h.ctid = any ((select w.places from waiting w)::tid[])
    returning h.no
)
select count(*) from urgent
