-- Counts a failure of a redelivered item among its scheduled retries. The item's failures stay as they are.
-- Does not count a failure before the time from which retry-scheduled.sql has brought the retry forward. A requeue voids that time.
-- Parameters: 1 instance · 2 item · 3 attempt
-- Returns the new count, or 0 if the caller does not own the item.
-- Reads, writes: queue_held by primary key and queue_held_entity · Locks: those rows
with counted as (
    update ${schema}.queue_held h
       set scheduled_retries = h.scheduled_retries + case when h.scheduled_retries > 0 and h.scheduled_due_at > now() then 0 else 1 end,
           scheduled_due_at = case when h.scheduled_retries > 0 and h.scheduled_due_at > now() then h.scheduled_due_at end
     where h.instance = ? and h.no = ? and h.attempts = ? and h.state = 'IN_FLIGHT'
    returning h.instance, h.entity_no, h.no, h.scheduled_retries
)
select coalesce(max(c.scheduled_retries), 0) from counted c cross join ${schema}.put_behind(c.instance, c.entity_no, c.no)
