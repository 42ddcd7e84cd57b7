-- Reads the streams whose history was pruned, with the cutoff time (microseconds).
-- Parameters: none
-- Reads: pruned (a few rows) · Locks: nothing
select p.stream, (extract(epoch from p.before) * 1000000)::bigint from ${schema}.pruned p
