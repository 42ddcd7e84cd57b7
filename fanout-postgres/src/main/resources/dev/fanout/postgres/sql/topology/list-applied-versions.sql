-- Lists the last version that a child applied for each entity, ordered by entity number.
-- Parameters: 1 attachment · 2 entity number to start after · 3 limit
-- Reads: gate in the order of its primary key, as far as the limit; entity and event by probes of their keys · Locks: nothing
-- Uses GROUP BY instead of DISTINCT: newest-first differs from the index order and would sort all remaining rows.
select g.entity_no, t.tenant, t.type, t.id, g.version,
       coalesce((select e.deleted from ${schema}.event e where e.entity_no = g.entity_no and e.version = g.version), false)
  from (select o.entity_no, max(o.version) as version
          from ${schema}.gate o
         where o.attachment = ? and o.entity_no > ?
         group by o.entity_no
         order by o.entity_no
         limit ?) g
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = g.entity_no limit 1) t
 order by g.entity_no
