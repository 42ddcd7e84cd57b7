-- Reads the position after a partition's last due record. No owner has processed a record at or beyond it.
-- Parameters: 1 stream · 2 partition · 3 delay in microseconds
-- Reads: log by primary key (binary search) · Locks: nothing
-- Ignores the clock if there is no delay, because the clock may have moved backward.
select ${schema}.position_since(
           ?, ?, coalesce(pg_catalog.clock_timestamp() - (nullif(?::bigint, 0) - 1) * interval '1 microsecond', 'infinity'))
