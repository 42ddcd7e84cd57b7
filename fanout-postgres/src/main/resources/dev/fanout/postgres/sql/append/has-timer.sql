-- Returns whether the default tenant, or else any other, has a timer with a key.
-- Parameters: 1 key · 2 whether to look in the default tenant
-- Reads: timer · Locks: nothing · Index: timer_pkey, timer_key
select ${schema}.has_timer(?, ?)
