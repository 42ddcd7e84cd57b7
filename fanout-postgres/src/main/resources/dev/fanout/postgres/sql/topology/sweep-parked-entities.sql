-- Removes parked entities of an ended attachment. MUST follow confirm-orphan.sql in the same transaction.
-- Parameters: 1 attachment · 2 row limit
-- Writes: parked_entity · Locks: those rows · Index: parked_entity_pkey
delete from ${schema}.parked_entity
 where ctid = any (array(select b.ctid from ${schema}.parked_entity b where b.attachment = ? limit ?))
