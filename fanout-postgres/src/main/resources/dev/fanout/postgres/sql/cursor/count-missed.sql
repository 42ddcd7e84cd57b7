-- Adds to the instances' counts of lost records, with the checkpoint that moves them past those records.
-- Parameters: 1 instances (bigint[]) · 2 how many more (bigint[])
-- Writes: queue_instance by primary key · Locks: those rows
-- MUST follow advance-one.sql and lock-queue-instances.sql in its transaction.
update ${schema}.queue_instance i
   set lost = i.lost + n.records
  from unnest(?::bigint[], ?::bigint[]) n (instance, records)
 where i.no = n.instance
