-- Returns an instance's parked entities to their partition owners, keeping or discarding their undecided events.
-- A null :id means all entities. :discards is the number of an entity's oldest events to discard.
-- Unless :scheduled is true, the entities' retry schedule starts afresh.
-- Returns the number of entities.
-- Reads: entity by primary key · Writes: queue_block, queue_undecided, queue_instance, event_outcome · Locks: those rows
-- MUST follow lock-instance.sql in the same transaction: the change number that owners poll for is allocated under the queue
-- lock.
with request as materialized (
    select :instance::bigint as instance, :tenant::text as tenant, :type::text as type, :id::text as id, :discards::bigint as discards,
           :tried_until::timestamptz as until
), unparked as (
    update ${schema}.queue_block b
       set parked = false, scheduled_retries = case when :scheduled::boolean then b.scheduled_retries else 0 end
      from request a
     where b.instance = a.instance and b.parked and b.tried_at <= a.until
       and (a.id is null or (a.tenant, a.type, a.id) = (select t.tenant, t.type, t.id from ${schema}.entity t where t.no = b.entity_no))
    returning b.instance, b.entity_no, a.discards
), bounds as materialized (
    select b.instance, b.entity_no,
           (select max(o.version) from (select k.version from ${schema}.queue_undecided k
                                         where k.instance = b.instance and k.entity_no = b.entity_no
                                         order by k.version limit b.discards) o) as up_to
      from unparked b
), deleted_events as (
    delete from ${schema}.queue_undecided u using bounds b
     where u.instance = b.instance and u.entity_no = b.entity_no and u.version <= b.up_to
    returning u.instance, u.entity_no, u.version
), recorded as (
    insert into ${schema}.event_outcome (entity_no, version, instance, outcome)
    select d.entity_no, d.version, d.instance, 'DISCARDED' from deleted_events d
    on conflict do nothing
), changed as (
    update ${schema}.queue_instance i
       set change = pg_catalog.nextval('${schema}.queue_change'), discarded = i.discarded + (select count(*) from deleted_events)
     where i.no = (select min(b.instance) from unparked b)
)
select count(*) from unparked
