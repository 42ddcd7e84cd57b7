-- Counts the rows that wait in a lane. Reads them all, so it is for diagnostics and tests only.
-- Parameters: 1 lane
-- Reads: outbox by primary key · Locks: nothing
select count(*) from ${schema}.outbox o where o.lane = ?
