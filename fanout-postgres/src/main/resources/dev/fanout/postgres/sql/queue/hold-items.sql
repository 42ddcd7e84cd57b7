-- Schedules in-flight items for retry, marks them dead, or extends their leases. See hold_items in V3.
-- Parameters: 1 instances · 2 items · 3 entities (bigint[] each) · 4 attempts (integer[]) · 5 enqueue time of the newest item in
--   each claim (microseconds, bigint[]) · 6 WAITING or IN_FLIGHT · 7 duration (microseconds) · 8 whether the attempt failed (0,
--   1) · 9 failure limit · 10 cause
-- Returns the 1-based indexes of the items that the caller no longer owns.
-- Reads: queue_item, queue_held by primary key · Writes: both · Locks: those rows
select h.nth from ${schema}.hold_items(?::bigint[], ?::bigint[], ?::bigint[], ?::integer[], ?::bigint[], ?, ? * interval '1 microsecond', ?, ?, ?) h (nth)
