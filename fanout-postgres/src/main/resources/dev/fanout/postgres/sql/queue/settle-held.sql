-- Removes items that are done and have a row of their own, and lets what waited behind them follow: settle_held in V3.
-- Parameters: 1 instances · 2 items · 3 entities (bigint[] each) · 4 attempts (integer[]) · 5 when the newest of each one's claim had been put
--   into its line (microseconds, bigint[])
-- Returns the places, from 1, of those that are not the caller's any more.
-- Reads, writes: queue_held by primary key and queue_held_entity · Locks: those rows
select s.nth from ${schema}.settle_held(?::bigint[], ?::bigint[], ?::bigint[], ?::integer[], ?::bigint[]) s (nth)
