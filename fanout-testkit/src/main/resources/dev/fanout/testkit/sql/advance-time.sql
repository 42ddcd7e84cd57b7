-- Makes the retries, some timers and the records of streams with a delayed child due earlier, and returns the number of timers.
-- Parameters: 1 microseconds, 2 the ids of the timers' first events (text[]). Writes timer, log, parked_entity, queue_held and queue_block.
-- A record becomes no older than its stream's longest delay, so that retention does not remove it unread.
-- A timer that becomes due gets its next attempt just before now, in the same order, so that it does not show as overdue.
WITH shift AS (
    SELECT ?::bigint * interval '1 microsecond' AS amount
), records AS (
    UPDATE {{schema}}.log l
       SET committed_at = greatest(l.committed_at - s.amount, d.oldest)
      FROM shift s,
           (SELECT a.stream, statement_timestamp() - max(a.delay) AS oldest
              FROM {{schema}}.attachment a
             WHERE a.delay > '0' AND a.detached_at IS NULL
             GROUP BY a.stream) d
     WHERE l.stream = d.stream AND l.committed_at > d.oldest
), parked AS (
    UPDATE {{schema}}.parked_entity p
       SET last_tried_at = p.last_tried_at - s.amount, undecided_since = p.undecided_since - s.amount
      FROM shift s
), items AS (
    UPDATE {{schema}}.queue_held h
       SET due_at = h.due_at - s.amount, held_at = h.held_at - s.amount, scheduled_due_at = h.scheduled_due_at - s.amount
      FROM shift s
     WHERE h.state = 'DEAD' OR h.state = 'WAITING' AND h.due_at < statement_timestamp() + interval '50 years' -- not suspended
), blocks AS (
    UPDATE {{schema}}.queue_block b SET tried_at = b.tried_at - s.amount FROM shift s
), timers AS (
    UPDATE {{schema}}.timer t
       SET due_at = t.due_at - s.amount,
           fire_at = greatest(t.fire_at - s.amount, statement_timestamp() - r.from_last * interval '1 microsecond')
      FROM shift s,
           (SELECT tenant, key, dense_rank() OVER (ORDER BY fire_at DESC) AS from_last FROM {{schema}}.timer) r
     WHERE r.tenant = t.tenant AND r.key = t.key AND t.event_ids[1] IN (SELECT unnest(?::text[]))
    RETURNING 1
)
SELECT count(*) FROM timers
