-- Reads the first parked events of several entities, as read-parked-events.sql does for one. The limits apply to each entity, and the
-- byte limit also to its first event.
-- Reads: parked_event, a range of the primary key per entity; event by (entity_no, version) and entity by primary key, once per event
-- Locks: nothing
select e.position, (date_part('epoch', e.committed_at) * 1000000)::bigint as committed_at, e.tenant_seq, e.replayed,
       ${include:event-columns true}
  from unnest(:entities::bigint[]) n (entity_no)
 cross join lateral (
        select l.position, l.committed_at, l.tenant_seq, l.replayed, x.*,
               sum(x.size) over (order by l.version rows unbounded preceding) as bytes
          from (select p.version, p.position, p.committed_at, p.tenant_seq, p.replayed
                  from ${schema}.parked_event p
                 where p.attachment = :attachment and p.entity_no = n.entity_no
                   and exists (select from ${schema}.event v where v.entity_no = p.entity_no and v.version = p.version offset 0)
                 order by p.version limit :limit) l
         cross join lateral (select v.*, t.tenant, t.type as entity_type, t.id as entity_id
                               from ${schema}.event v
                               join ${schema}.entity t on t.no = v.entity_no
                              where v.entity_no = n.entity_no and v.version = l.version
                             offset 0) x) e
 where e.bytes <= :byte_limit
 order by e.entity_no, e.version
