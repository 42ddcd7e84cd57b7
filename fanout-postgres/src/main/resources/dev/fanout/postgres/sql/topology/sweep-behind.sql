-- Removes where instances of a queue stood under an attachment that is over. MUST follow confirm-orphan.sql in its transaction.
-- Parameters: 1 attachment · 2 how many rows at the most
-- Writes: queue_behind · Locks: those rows · Index: queue_behind_pkey
delete from ${schema}.queue_behind
 where ctid = any (array(select b.ctid from ${schema}.queue_behind b where b.attachment = ? limit ?))
