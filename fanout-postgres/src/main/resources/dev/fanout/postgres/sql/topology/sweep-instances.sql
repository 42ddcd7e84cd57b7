-- Deletes instances that were removed at least an hour ago and have no items left. Every node should have seen the removal by
-- then; a node that has not enqueues nothing for a missing instance. Only on the primary.
-- Parameters: 1 row limit
-- Reads: queue_instance by queue_instance_removed; queue_item, queue_held and queue_delivered by one probe each
-- Writes: queue_instance, queue_behind, queue_flight · Locks: those rows
with deleted as (
    delete from ${schema}.queue_instance
     where ctid = any (array(
           select i.ctid
             from ${schema}.queue_instance i
            where i.removed_at < pg_catalog.clock_timestamp() - interval '1 hour' and not pg_catalog.pg_is_in_recovery()
              and not exists (select from ${schema}.queue_item w where w.instance = i.no offset 0)
              and not exists (select from ${schema}.queue_held h where h.instance = i.no offset 0)
              and not exists (select from ${schema}.queue_delivered d where d.instance = i.no offset 0)
            limit ?
              for update skip locked))
    returning no
), flight as (
    delete from ${schema}.queue_flight f where f.instance = any (array(select g.no from deleted g))
)
delete from ${schema}.queue_behind b where b.instance = any (array(select g.no from deleted g))
