-- Returns instances that have caught up to their queue's cursor, from this checkpoint on.
-- Parameters: 1 attachment · 2 partition · 3 instances (bigint[])
-- Writes: queue_behind · Locks: those rows · Index: queue_behind_pkey
-- MUST follow advance-one.sql in its transaction.
delete from ${schema}.queue_behind b
 where b.attachment = ? and b.partition = ? and b.instance = any (?::bigint[])
