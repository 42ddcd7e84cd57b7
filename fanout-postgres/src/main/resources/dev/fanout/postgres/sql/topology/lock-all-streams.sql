-- Locks all streams, to the end of the transaction: whoever adds a link between two streams, so that nobody adds another meanwhile that
-- closes a cycle with it; and whoever detaches a child, so that no rebuild begins below it meanwhile. By name, as everybody locks who
-- locks several; MUST NOT lose the order by, or two of them deadlock.
-- Why not an advisory lock: it would be one more key to derive and to keep apart from the wake's; these rows are locked here anyway.
-- Parameters: none
-- Reads: stream (all of its few rows) · Locks: those rows, and not against references to them · Index: none needed
select s.no
  from ${schema}.stream s
 order by s.name collate "C"
   for no key update
