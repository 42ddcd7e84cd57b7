-- Reads which instances of a queue may hold data of erased entities.
-- Parameters: 1 entity numbers (bigint[]) · 2 queue name
-- Returns for each entity: its number, the erased event types, whether they are complete, the instances that received it, and those
--   that may have without a record.
-- Reads: erasure, entity, event and erased_type by key; queue_instance by queue_instance_id; queue_delivered, queue_receipt and
--   queue_block, one probe per entity and instance of its tenant · Locks: nothing
-- A history window removes receipts, so any instance may have received an entity with expired events.
-- MUST be one statement: retention moves a record from queue_delivered to queue_receipt.
select r.entity_no, array(select t.event_type from ${schema}.erased_type t where t.entity_type = e.type), r.types_recorded,
       array(select i.no from ${schema}.queue_instance i
              where i.queue = q.no and i.tenant = r.tenant and i.removed_at is null
                and (exists (select from ${schema}.queue_delivered d where d.instance = i.no and d.entity_no = r.entity_no offset 0)
                     or exists (select from ${schema}.queue_receipt k where k.instance = i.no and k.entity_no = r.entity_no offset 0)
                     or exists (select from ${schema}.queue_block b where b.instance = i.no and b.entity_no = r.entity_no offset 0))),
       array(select i.no
               from ${schema}.queue_receipt_gap g
               join ${schema}.queue_instance i on i.queue = q.no and i.tenant = r.tenant and i.removed_at is null
              where g.queue = q.no and r.entity_no <= g.last_entity
                and i.no <= g.last_instance and (i.late or i.registered_at <= g.expired_until)
                and not exists (select from ${schema}.event v
                                 where v.entity_no = r.entity_no and v.version = 1 and v.occurred_at > g.expired_until offset 0)
             union
             select i.no from ${schema}.queue_instance i
              where i.queue = q.no and i.tenant = r.tenant and i.removed_at is null
                and (select ${schema}.expired_streams(r.entity_no, e.type) <> '{}'))
  from pg_catalog.unnest(?::bigint[]) n (entity_no)
 cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
 cross join lateral (select o.type from ${schema}.entity o where o.no = n.entity_no limit 1) e
  left join ${schema}.queue q on q.name = ?
