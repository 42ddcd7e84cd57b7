-- Removes cursors of an ended attachment. MUST follow confirm-orphan.sql in the same transaction.
-- Parameters: 1 attachment · 2 row limit
-- Writes: cursor · Locks: those rows · Index: cursor_pkey
delete from ${schema}.cursor
 where ctid = any (array(select c.ctid from ${schema}.cursor c where c.attachment = ? limit ?))
