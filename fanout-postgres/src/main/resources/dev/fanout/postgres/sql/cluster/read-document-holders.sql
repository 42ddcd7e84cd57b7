-- Reads which instances of a queue hold documents (Withdrawals.holders).
-- Returns the document's number, an instance, and its held version, 0 or -1. A document without such an instance has one row of nulls.
-- Reads: attachment, node (small); entity, document_definition and queue by key; queue_instance by queue_instance_id; queue_delivered,
--   queue_receipt, queue_block, withdrawal and event, one probe per document and instance · Locks: nothing
-- A tenant with over 100 instances probes only those that the indexes by entity find. That reads all recent items of the document.
-- A receipt has no version, and a history window removes it, so a deletion can be repeated.
-- MUST be one statement: retention moves a record from queue_delivered to queue_receipt. See delete-generated-entities.sql for LIKE '%'.
with ${include:mirrored-documents}, unindexed as materialized (
    ${include:unindexed-references}
), facts as materialized (
    select d.no, d.tenant, q.no as queue, x.expired,
           x.expired or exists (select from unindexed)
           or not exists (select from ${schema}.queue_instance i
                           where i.queue = q.no and i.tenant = d.tenant and i.removed_at is null offset 100) as probes_all
      from child c
      join ${schema}.queue q on q.name = c.name
     cross join documents d
     cross join lateral (select ${schema}.expired_streams(d.no, d.type) <> '{}' as expired offset 0) x
)
select d.no, h.instance, h.version
  from facts d
  left join lateral (
       select i.no as instance, v.version
         from (select k.no from ${schema}.queue_instance k
                where d.probes_all and k.queue = d.queue and k.tenant = d.tenant and k.removed_at is null
               union all
               select u.no
                 from (select o.instance from ${schema}.queue_delivered o where o.entity_no = d.no and o.tenant like '%'
                       union
                       select o.instance from ${schema}.queue_receipt o where o.entity_no = d.no
                       union
                       select o.instance from ${schema}.queue_block o where o.entity_no = d.no and o.tenant like '%') u (no)
                where not d.probes_all and (select k.queue from ${schema}.queue_instance k where k.no = u.no) = d.queue) i
         left join lateral (select o.version from ${schema}.queue_delivered o where o.instance = i.no and o.entity_no = d.no
                             order by o.version desc limit 1) g on true
        cross join lateral (
              select case when g.version is null then
                          case when d.expired or exists (select from ${schema}.queue_receipt k
                                                          where k.instance = i.no and k.entity_no = d.no offset 0) then 0 else -1 end
                     when exists (select from ${schema}.withdrawal w
                                   where (w.entity_no, w.version, w.reader_kind, w.reader) = (d.no, g.version, 'instance', i.no) offset 0)
                       or exists (select from ${schema}.event e
                                   where e.entity_no = d.no and e.version = g.version and e.deleted offset 0) then -1
                     else g.version end as version
              offset 0) v
        where v.version >= 0 or exists (select from ${schema}.queue_block b where b.instance = i.no and b.entity_no = d.no offset 0)
       ) h on true
