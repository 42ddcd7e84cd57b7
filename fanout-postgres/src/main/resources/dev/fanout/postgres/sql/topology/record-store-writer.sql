-- Records that a database writes to a child's external store.
-- Parameters: 1 database · 2 whether it has used its permission to take over · 3 child
-- Writes: attachment by attachment_child_key · Locks: that row
update ${schema}.attachment a
   set store_writer = ?, takeover_by = case when not ?::boolean then a.takeover_by end
 where a.child = ?
