-- Reads the position behind the last record of a partition that is due: no owner has settled anything from there on.
-- Parameters: 1 stream · 2 partition · 3 delay in microseconds
-- Reads: log by primary key, as many probes as the number of its records has bits · Locks: nothing
-- Without a delay the clock is not asked: it may have stepped back.
select ${schema}.position_since(
           ?, ?, coalesce(pg_catalog.clock_timestamp() - (nullif(?::bigint, 0) - 1) * interval '1 microsecond', 'infinity'))
