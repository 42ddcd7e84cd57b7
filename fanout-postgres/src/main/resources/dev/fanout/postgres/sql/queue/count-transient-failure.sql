-- Counts a failure of a redelivered item among its scheduled retries. The item's failures stay as they are.
-- Parameters: 1 instance · 2 item · 3 attempt
-- Returns the new count, or 0 if the caller does not own the item.
-- Reads, writes: queue_held by primary key and queue_held_entity · Locks: those rows
with counted as (
    update ${schema}.queue_held h
       set scheduled_retries = h.scheduled_retries + 1
     where h.instance = ? and h.no = ? and h.attempts = ? and h.state = 'IN_FLIGHT'
    returning h.instance, h.entity_no, h.no, h.scheduled_retries
)
select coalesce(max(c.scheduled_retries), 0) from counted c cross join ${schema}.put_behind(c.instance, c.entity_no, c.no)
