-- Removes blocked events that have been evaluated, and unblocks entities that have none left. The next event gets all its retries.
-- Parameters: 1 instances (bigint[]) · 2 entities (bigint[]) · 3 up to which versions (bigint[])
-- Writes: queue_undecided, queue_block, by primary key · Locks: those rows
-- MUST follow advance-one.sql and lock-queue-instances.sql in its transaction.
with decided as materialized (
    select * from unnest(?::bigint[], ?::bigint[], ?::bigint[]) n (instance, entity_no, up_to)
), events as (
    delete from ${schema}.queue_undecided u using decided d
     where u.instance = d.instance and u.entity_no = d.entity_no and u.version <= d.up_to
), advanced as (
    update ${schema}.queue_block b set scheduled_retries = 0 from decided d
     where b.instance = d.instance and b.entity_no = d.entity_no and d.up_to < 9223372036854775807 and b.scheduled_retries > 0
)
delete from ${schema}.queue_block b using decided d
 where b.instance = d.instance and b.entity_no = d.entity_no and d.up_to = 9223372036854775807
