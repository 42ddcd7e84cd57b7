-- Returns an instance's parked entities to their partition owners, keeping or discarding their undecided events.
-- Parameters: 1 instance · 2 tenant · 3 type · 4 id of the entity (null: all) · 5 whether the events are discarded
-- Returns the number of entities.
-- Reads: entity by primary key · Writes: queue_block, queue_undecided, queue_instance · Locks: those rows
-- MUST follow lock-instance.sql in the same transaction: the change number that owners poll for is allocated under the queue
-- lock.
with request as materialized (
    select ?::bigint as instance, ?::text as tenant, ?::text as type, ?::text as id, ?::boolean as discard
), unparked as (
    update ${schema}.queue_block b
       set parked = false
      from request a
     where b.instance = a.instance and b.parked
       and (a.id is null or (a.tenant, a.type, a.id) = (select t.tenant, t.type, t.id from ${schema}.entity t where t.no = b.entity_no))
    returning b.instance, b.entity_no, a.discard
), deleted_events as (
    delete from ${schema}.queue_undecided u using unparked b
     where b.discard and u.instance = b.instance and u.entity_no = b.entity_no
    returning u.version
), changed as (
    update ${schema}.queue_instance i
       set change = pg_catalog.nextval('${schema}.queue_change'), discarded = i.discarded + (select count(*) from deleted_events)
     where i.no = (select min(b.instance) from unparked b)
)
select count(*) from unparked
