-- Removes parked events of an ended attachment. MUST follow confirm-orphan.sql in the same transaction.
-- Parameters: 1 attachment · 2 row limit
-- Writes: parked_event · Locks: those rows · Index: parked_event_pkey
delete from ${schema}.parked_event
 where ctid = any (array(select p.ctid from ${schema}.parked_event p where p.attachment = ? limit ?))
