-- Counts the timers whose next attempt is due.
-- Parameters: none. Reads timer.
SELECT count(*) FROM {{schema}}.timer t WHERE t.fire_at <= statement_timestamp()
