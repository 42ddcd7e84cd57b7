-- Deletes a detached child's row, so that the child can be attached under a new number. The sweep later deletes its orphaned
-- cursors, gates and parked events.
-- Parameters: 1 child
-- Returns the child's store generation, declaration and epoch, if a row was deleted.
-- Writes: attachment · Locks: that row · Index: attachment_child_key
delete from ${schema}.attachment a where a.child = ? and a.detached_at is not null
returning a.generation, a.declared::text, a.epoch
