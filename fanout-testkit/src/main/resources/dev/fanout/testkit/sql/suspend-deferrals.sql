-- Suspends the deferred queue items, as Deferrals describes it. Skips locked rows, because the caller repeats it.
-- Parameters: 1 the cause of a deferral, 2 the start of the cause of an unknown event. Writes queue_held.
UPDATE {{schema}}.queue_held
   SET due_at = due_at + interval '876000 hours'
 WHERE (instance, no) IN (
       SELECT h.instance, h.no
         FROM {{schema}}.queue_held h
        WHERE h.state = 'WAITING' AND h.due_at < statement_timestamp() + interval '50 years'
          AND (h.cause = ? OR starts_with(h.cause, ?)
               OR coalesce(h.cause, '') = '' AND (h.due_at > statement_timestamp() OR h.attempts >= 10))
          FOR UPDATE SKIP LOCKED)
