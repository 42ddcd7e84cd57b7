-- Locks the instances that a step writes for, so that the items of each become visible in the order of their numbers:
-- two partitions of one queue fan out at the same time, and a claim never looks again below what it has passed.
-- Parameters: 1 instances (bigint[])
-- Reads: queue_instance · Locks: those rows, by number, to the end of the transaction · Index: queue_instance_pkey
-- MUST come before enqueue.sql, as a statement of its own: numbers are drawn, and removals seen, under the lock. Everybody who locks
-- several instances does it by number. Foreign keys and claims don't wait for it.
select i.no from ${schema}.queue_instance i
 where i.no = any (?::bigint[])
 order by i.no
   for no key update
