-- Gives an attached child another number and epoch, for a store that is filled anew: what it had applied is forgotten. Its cursors, gates and
-- parked events are then nobody's, and the sweep removes them. Marked until the rebuild is done.
-- Parameters: 1 epoch · 2 child
-- Writes: attachment · Locks: that row · Index: attachment_child_key
-- Returns the new number and the copy that it fills.
update ${schema}.attachment a
   set no = default, epoch = ?, attached_at = pg_catalog.clock_timestamp(), needs_rebuild = true, missed = false,
       last_entity = 0
 where a.child = ? and a.detached_at is null
returning a.no, a.generation
