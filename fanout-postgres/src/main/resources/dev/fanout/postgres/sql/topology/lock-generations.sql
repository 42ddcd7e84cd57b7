-- Locks the attachments of a child and of a generation that is being backfilled, and returns their names.
-- Parameters: 1 child
-- Reads: attachment (small, full scan) · Locks: those rows
select a.child
  from ${schema}.attachment a
 where pg_catalog.split_part(a.child, '@', 1) = ?
 order by a.child collate "C"
   for update
