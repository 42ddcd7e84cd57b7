-- Counts a stream's unpublished outbox rows, up to 1,000.
-- Parameters: 1 stream
-- Reads: outbox (a full scan if no row matches, so use it for stream deletion, not for polling) · Locks: nothing
select count(*) from (select from ${schema}.outbox o where o.stream = ? limit 1000) waiting
