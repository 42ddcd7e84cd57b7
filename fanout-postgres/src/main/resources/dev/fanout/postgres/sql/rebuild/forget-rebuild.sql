-- Removes the report of a child's last rebuild, which another one replaces.
-- Parameters: 1 child
-- Returns, if there was one, the highest number that a copy of the child's store ever had.
-- Writes: rebuild, and rebuild_place by its reference · Locks: those rows · Index: rebuild_child_key
delete from ${schema}.rebuild r where r.child = ?
returning r.copies
