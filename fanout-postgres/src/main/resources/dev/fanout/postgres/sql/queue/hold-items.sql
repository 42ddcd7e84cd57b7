-- Takes items in flight back, for now or for good, or leaves them in flight for longer: hold_items in V3.
-- Parameters: 1 instances · 2 items · 3 entities (bigint[] each) · 4 attempts (integer[]) · 5 when the newest of each one's claim had been put
--   into its line (microseconds, bigint[]) · 6 WAITING or IN_FLIGHT · 7 for how long (microseconds) · 8 whether the attempt failed (0, 1) ·
--   9 how many failures make an item dead · 10 cause
-- Returns the places, from 1, of those that are not the caller's any more.
-- Reads: queue_item, queue_held by primary key · Writes: both · Locks: those rows
select h.nth from ${schema}.hold_items(?::bigint[], ?::bigint[], ?::bigint[], ?::integer[], ?::bigint[], ?, ? * interval '1 microsecond', ?, ?, ?) h (nth)
