-- Deletes the report of a child's last rebuild before a new rebuild replaces it.
-- Parameters: 1 child
-- Returns, if a report existed, the highest generation that the child's store ever had.
-- Writes: rebuild, and rebuild_place by its reference · Locks: those rows · Index: rebuild_child_key
delete from ${schema}.rebuild r where r.child = ?
returning r.copies
