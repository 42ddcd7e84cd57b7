-- Lists what waits for a time, as StoredWait describes it. The row of the kind NOW has the database's time.
-- Parameters: none. Reads timer, log, parked_entity, queue_held and queue_block.
SELECT 'NOW' AS kind, '' AS name, 0 AS retries, statement_timestamp() AS at
UNION ALL
SELECT 'TIMER', t.event_ids[1], 0, t.fire_at FROM {{schema}}.timer t
UNION ALL
SELECT DISTINCT 'DELAYED', a.child, 0, l.committed_at + a.delay
  FROM {{schema}}.attachment a
  JOIN {{schema}}.log l ON l.stream = a.stream AND l.committed_at > statement_timestamp() - a.delay
 WHERE a.delay > '0' AND a.detached_at IS NULL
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
 WHERE h.state = 'WAITING' OR h.state = 'DEAD' AND h.retryable_attempt = h.attempts
UNION ALL
SELECT 'SCHEDULED', q.name, b.scheduled_retries, b.tried_at
  FROM {{schema}}.queue_block b
  JOIN {{schema}}.queue q ON q.no = b.queue
 WHERE b.parked
