-- Fails with FO003 if a partition's log ends before the tail that the relay has cached, which means that the database
-- lost commits.
-- Parameters: 1 streams (int[]) · 2 partitions (int[]) · 3 the cached tails, as the position after the last record
--   (bigint[])
-- Reads: log, one probe of the primary key per cached partition · Locks: nothing
select ${schema}.assert_tails(?, ?, ?)
