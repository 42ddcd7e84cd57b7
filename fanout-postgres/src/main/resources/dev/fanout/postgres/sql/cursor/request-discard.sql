-- Requests that one event be given up, and notifies the nodes.
-- Reads: entity by its unique key · Writes: event_discard · Locks: the new row
with requested as (
    insert into ${schema}.event_discard (attachment, epoch, entity_no, version, partition)
    select :attachment::integer, :epoch::text, t.no, :version::bigint, :partition::integer
      from ${schema}.entity t
     where t.tenant = :tenant and t.type = :type and t.id = :id
    on conflict (attachment, epoch, entity_no, version) do update set partition = excluded.partition
)
select pg_catalog.pg_notify(:channel, '')
