-- Reads whether a child may hold data of erased entities.
-- Parameters: 1 attachment · 2 entity numbers (bigint[])
-- Returns for each entity: its number, the erased event types, whether they are complete, the erased version, whether the child
--   received it, whether it may have without a record, whether the attachment is older than the erasure, whether an
--   earlier attachment with another filter may have received it, the child's stored filter and filter history ('' for none), and
--   the type of the kept deletion that the erasure ends with, unless the child has given it up.
-- Reads: attachment, stream, rebuild, child_filter (small); cursor, one probe per partition; erasure, entity, event and erased_type by
--   key; gate, parked_entity, event_outcome and event_discard, one probe per entity and attachment · Locks: nothing
-- A history window removes gates, so an entity with expired events may have been received without a record.
-- The children below count because a rebuild gives them events from the history, which did not pass through this child.
-- MUST return the entities even if the attachment has just ended: its worker still runs, and passes a tombstone that has no row.
with recursive child as materialized (
    select a.no, a.child, a.stream, a.target, a.attached_at, a.last_entity, a.needs_rebuild, a.declared, a.epoch
      from ${schema}.attachment a where a.no = ?
), subtree (no, target) as (
    select c.no, c.target from child c
    union
    select a.no, a.target from subtree t join ${schema}.attachment a on a.stream = t.target where a.detached_at is null
), facts as materialized (
    select c.no, c.epoch, c.attached_at, c.last_entity,
           array(select t.no from subtree t) as subtree,
           (c.needs_rebuild and not exists (select from ${schema}.rebuild b where b.attachment = c.no and b.state = 'FILLING'))
           or exists (select from ${schema}.rebuild b join subtree t on t.no = b.attachment where b.ended_at is null and t.no <> c.no)
           or exists (select from ${schema}.stream s
                       cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
                       cross join lateral (select k.discarded from ${schema}.cursor k
                                            where k.attachment = c.no and k.partition = p.partition order by k.step desc limit 1) k
                       where s.no = c.stream and k.discarded > 0) as has_gaps,
           exists (select from ${schema}.child_filter k
                    where k.attachment < c.no and k.digest <> ${schema}.filter_digest(c.declared)
                      and (k.child = c.child
                           or exists (select from ${schema}.attachment former
                                       where former.child = k.child and former.no <> k.attachment
                                         and former.declared ->> 'renamedTo' = c.child))) as had_other_filter,
           array(select distinct pg_catalog.jsonb_array_elements_text(
                            coalesce(a.declared -> 'filters', '[]') || pg_catalog.jsonb_build_array(coalesce(a.declared ->> 'filter', '')))
                   from ${schema}.attachment a where a.child = pg_catalog.split_part(c.child, '@', 1)) as filters
      from (select) one left join child c on true
)
select r.entity_no, array(select t.event_type from ${schema}.erased_type t where t.entity_type = e.type), r.types_recorded, r.version,
       exists (select from pg_catalog.unnest(f.subtree) a (no)
                where exists (select from ${schema}.gate g where g.attachment = a.no and g.entity_no = r.entity_no offset 0)
                   or exists (select from ${schema}.parked_entity p where p.attachment = a.no and p.entity_no = r.entity_no offset 0)),
       f.has_gaps or r.entity_no <= f.last_entity or ${schema}.expired_streams(r.entity_no, e.type) <> '{}',
       f.attached_at < r.erased_at, f.had_other_filter and r.entity_no <= f.last_entity, f.filters,
       (select v.type from ${schema}.event v
         where v.entity_no = r.entity_no and v.version = r.version - 1 and v.headers ->> 'fanout-erased' = 'kept'
           and not exists (select from (select k.attachment from ${schema}.event_outcome k
                                         where k.entity_no = v.entity_no and k.version = v.version offset 0) o
                            where o.attachment = f.no offset 0)
           and not exists (select from ${schema}.event_discard d
                            where d.attachment = f.no and d.epoch = f.epoch and d.entity_no = v.entity_no and d.version = v.version
                              and d.accepted offset 0)
         limit 1)
  from facts f
 cross join pg_catalog.unnest(?::bigint[]) n (entity_no)
 cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
 cross join lateral (select o.type from ${schema}.entity o where o.no = n.entity_no limit 1) e
