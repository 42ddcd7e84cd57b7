-- Deletes the positions of lagging queue instances under an ended attachment. MUST follow confirm-orphan.sql in the same
-- transaction.
-- Parameters: 1 attachment · 2 row limit
-- Writes: queue_behind · Locks: those rows · Index: queue_behind_pkey
delete from ${schema}.queue_behind
 where ctid = any (array(select b.ctid from ${schema}.queue_behind b where b.attachment = ? limit ?))
