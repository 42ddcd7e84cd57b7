-- Requests that one event be given up, and notifies the nodes. Returns no row if the partition's owner predates the table.
-- In a rebuild, no node of the child may predate version 43: its backfill and its switch would ignore the request.
-- Reads: lease, node and entity by their keys; rebuild (small) · Writes: event_discard · Locks: the new row
with answers as (
    select where not exists (select from ${schema}.lease l join ${schema}.node n on n.id = l.node
                              where l.resource = :resource and n.schema_version < 41)
             and not exists (select from ${schema}.rebuild r join ${schema}.node n on r.child = any (n.children)
                              where r.attachment = :attachment::integer and r.state in ('EMPTYING', 'FILLING')
                                and n.schema_version < 43)
), requested as (
    insert into ${schema}.event_discard (attachment, epoch, entity_no, version, partition)
    select :attachment::integer, :epoch::text, t.no, :version::bigint, :partition::integer
      from answers, ${schema}.entity t
     where t.tenant = :tenant and t.type = :type and t.id = :id
    on conflict (attachment, epoch, entity_no, version) do update set partition = excluded.partition
)
select pg_catalog.pg_notify(:channel, '') from answers
