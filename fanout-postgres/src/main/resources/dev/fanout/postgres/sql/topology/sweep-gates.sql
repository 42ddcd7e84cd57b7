-- Removes gates of an ended attachment. MUST follow confirm-orphan.sql in the same transaction.
-- Parameters: 1 attachment · 2 row limit
-- Writes: gate · Locks: those rows · Index: gate_pkey
delete from ${schema}.gate
 where ctid = any (array(select g.ctid from ${schema}.gate g where g.attachment = ? limit ?))
