-- Marks children with external stores as needing a rebuild: they may contain events that the database has lost.
-- Parameters: none
-- Writes: attachment (small) · Locks: those rows, before any lease row (the standard lock order)
update ${schema}.attachment a
   set needs_rebuild = true
 where not a.needs_rebuild and ${include:has-external-store}
