-- Deletes acknowledged items from queue_held and unblocks their successors. See settle_held in V3.
-- Parameters: 1 instances · 2 items · 3 entities (bigint[] each) · 4 attempts (integer[]) · 5 enqueue time of the newest item in
--   each claim (microseconds, bigint[])
-- Returns the 1-based indexes of the items that the caller no longer owns.
-- Reads, writes: queue_held by primary key and queue_held_entity · Locks: those rows
select s.nth from ${schema}.settle_held(?::bigint[], ?::bigint[], ?::bigint[], ?::integer[], ?::bigint[]) s (nth)
