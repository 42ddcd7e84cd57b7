-- Locks all streams until the transaction ends. Taken to link two streams, so that no concurrent link can form a cycle, and to
-- detach a child, so that no rebuild starts downstream. MUST keep the ORDER BY: all callers lock streams in name order to avoid
-- deadlocks.
-- An advisory lock would need another key, distinct from the wake lock's, and these rows must be locked anyway.
-- Parameters: none
-- Reads: stream (small) · Locks: those rows, without blocking foreign key references to them · Index: none needed
select s.no
  from ${schema}.stream s
 order by s.name collate "C"
   for no key update
