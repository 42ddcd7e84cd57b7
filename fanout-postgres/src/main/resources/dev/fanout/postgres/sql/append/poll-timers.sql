-- Returns whether a timer is due, and the microseconds until the next one that is not, or null.
-- Parameters: none
-- Reads: timer, two probes of timer_fire_at · Locks: nothing
select p.due, p.micros from ${schema}.poll_timers() p
