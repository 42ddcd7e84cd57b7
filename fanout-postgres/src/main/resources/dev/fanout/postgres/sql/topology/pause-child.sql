-- Pauses or resumes a child.
-- Parameters: 1 paused · 2 child · 3 paused
-- Writes: attachment · Locks: that row · Index: attachment_child_key
-- Returns a row if the value changed.
update ${schema}.attachment a
   set paused = ?
 where a.child = ? and a.paused <> ? and a.detached_at is null
returning a.no
