-- Lists what waits for a time, as StoredWait describes it. The row of the kind NOW has the database's time.
-- Parameters: none. Reads timer, parked_entity, queue_held and queue_block.
SELECT 'NOW' AS kind, '' AS name, 0 AS retries, statement_timestamp() AS at
UNION ALL
SELECT 'TIMER', t.event_ids[1], 0, t.fire_at FROM {{schema}}.timer t
UNION ALL
SELECT CASE WHEN p.wish IS NULL THEN 'SCHEDULED' ELSE 'RETRY' END, a.child, p.scheduled_retries, p.last_tried_at
  FROM {{schema}}.parked_entity p
  JOIN {{schema}}.attachment a ON a.no = p.attachment AND a.detached_at IS NULL
 WHERE p.wish IS NOT NULL OR p.retryable_attempt = p.attempts
UNION ALL
SELECT CASE h.state WHEN 'DEAD' THEN 'SCHEDULED' ELSE 'RETRY' END, q.name, h.scheduled_retries, coalesce(h.due_at, h.held_at)
  FROM {{schema}}.queue_held h
  JOIN {{schema}}.queue_instance i ON i.no = h.instance AND i.removed_at IS NULL
  JOIN {{schema}}.queue q ON q.no = i.queue
 WHERE h.state = 'WAITING' AND h.due_at < statement_timestamp() + interval '50 years' -- not suspended
    OR h.state = 'DEAD' AND h.retryable_attempt = h.attempts
UNION ALL
SELECT 'SCHEDULED', q.name, b.scheduled_retries, b.tried_at
  FROM {{schema}}.queue_block b
  JOIN {{schema}}.queue q ON q.no = b.queue
 WHERE b.parked
