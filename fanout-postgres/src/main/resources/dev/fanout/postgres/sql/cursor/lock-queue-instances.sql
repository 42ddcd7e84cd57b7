-- Locks the instances that a checkpoint enqueues for, so that each one's items become visible in number order. Two
--   partitions of a queue enqueue concurrently, and a claim never rereads numbers that it has passed.
-- Parameters: 1 instances (bigint[])
-- Reads: queue_instance · Locks: those rows, by number, to the end of the transaction · Index: queue_instance_pkey
-- MUST precede enqueue.sql as a separate statement, so that numbers are assigned and removals are seen under the lock.
-- Every statement that locks several instances does so in number order. The lock blocks neither foreign keys nor
-- claims.
select i.no from ${schema}.queue_instance i
 where i.no = any (?::bigint[])
 order by i.no
   for no key update
