-- Reads the versions of entities, each with the last version that a child applied and whether that is a tombstone.
-- The gates of an ended attachment do not count: they outlive it until the sweep.
-- Reads: attachment by primary key; entity, gate and event by one probe of their keys per entity · Locks: nothing
select n.tenant, n.type, n.id, t.version, coalesce(h.version, 0),
       coalesce((select e.deleted from ${schema}.event e where e.entity_no = t.no and e.version = h.version), false)
  from unnest(:tenants::text[], :types::text[], :ids::text[]) n (tenant, type, id)
 cross join lateral (select k.no, k.version from ${schema}.entity k
                      where k.tenant = n.tenant and k.type = n.type and k.id = n.id limit 1) t
  left join lateral (select g.version from ${schema}.gate g
                      where g.attachment = :attachment and g.entity_no = t.no
                        and exists (select from ${schema}.attachment a where a.no = :attachment and a.detached_at is null)
                      order by g.version desc limit 1) h on true
