-- Marks the children whose stores are outside the database: they may hold what it has lost.
-- Parameters: none
-- Writes: attachment (all of its few rows) · Locks: those rows, before the leases' as everybody does
update ${schema}.attachment a
   set needs_rebuild = true
 where not a.needs_rebuild and a.detached_at is null and a.kind not in ('TRANSACTIONAL', 'STREAM', 'QUEUE')
