-- Removes the attachment of a copy that was called off, or of a child whose place a copy takes.
-- Parameters: 1 name
-- Writes: attachment · Locks: that row · Index: attachment_child_key
delete from ${schema}.attachment a where a.child = ?
