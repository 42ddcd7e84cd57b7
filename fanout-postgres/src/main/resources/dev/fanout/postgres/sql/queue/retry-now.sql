-- Makes an instance's failed, deferred and released items due. urgent_attempt marks them for read-next-retries.sql.
-- Parameters: 1 instance
-- Returns their number.
-- Reads, writes: queue_held by queue_held_due · Locks: those rows, except ones that a consumer is claiming
with urgent as (
    update ${schema}.queue_held h
       set due_at = least(h.due_at, now()), urgent_attempt = h.attempts
     where h.ctid = any (array(
           select k.ctid from ${schema}.queue_held k
            where k.instance = ? and k.state = 'WAITING' and k.due_at is not null
              for no key update skip locked))
    returning h.no
)
select count(*) from urgent
