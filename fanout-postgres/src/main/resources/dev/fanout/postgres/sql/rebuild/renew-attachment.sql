-- Gives an attached child a new attachment number and epoch before its store is backfilled, which discards its progress. The
-- sweep deletes the orphaned cursors, gates and parked events. The child stays marked as needing a rebuild until the rebuild
-- completes.
-- Parameters: 1 epoch · 2 child
-- Writes: attachment · Locks: that row · Index: attachment_child_key
-- Returns the new attachment number and the generation.
update ${schema}.attachment a
   set no = default, epoch = ?, attached_at = pg_catalog.clock_timestamp(), needs_rebuild = true, missed = false,
       last_entity = 0
 where a.child = ? and a.detached_at is null
returning a.no, a.generation
