-- Deletes the attachment of a cancelled generation, or of a child that a new generation replaces.
-- Parameters: 1 name
-- Writes: attachment · Locks: that row · Index: attachment_child_key
delete from ${schema}.attachment a where a.child = ?
