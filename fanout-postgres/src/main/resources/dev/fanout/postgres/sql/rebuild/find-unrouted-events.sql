-- Reads an example of each type of event that went to other streams before a stream got its entity type. See HistoryPolicies.unrouted.
-- Parameters: 1 stream · 2, 3 tenant and entity type of the progress of baseline imports
-- Reads: stream (small), and nothing else unless another stream has one of its types, or may have been deleted. Then, per type, event
--   by primary key up to the type's first event in the stream; entity by key; event by (entity, version) · Locks: nothing
with shared as materialized (
    select s.no, s.history, t.type,
           array(select o.no from ${schema}.stream o where t.type <> all (o.entity_types)) as unrelated,
           coalesce((select v.seq from ${schema}.event v
                      where s.no = any (v.streams)
                        and t.type = (select e.type from ${schema}.entity e where e.no = v.entity_no limit 1)
                      order by v.seq limit 1), 9223372036854775807) as first_seq
      from ${schema}.stream s
     cross join pg_catalog.unnest(s.entity_types) t (type)
     where s.no = ?
       and (select max(o.no) > count(*) or pg_catalog.bool_or(o.no <> s.no and t.type = any (o.entity_types)) from ${schema}.stream o)
)
select distinct on (s.type, v.type) e.tenant, s.type, e.id, v.version
  from shared s
 cross join lateral (select h.entity_no, h.version, h.type, h.seq from ${schema}.event h
                      where h.seq < s.first_seq and s.no <> all (h.streams) and not h.streams <@ s.unrelated offset 0) v
 cross join lateral (select n.tenant, n.type, n.id, n.deleted from ${schema}.entity n where n.no = v.entity_no limit 1) e
 where e.type = s.type and not e.deleted
   and not exists (select from ${schema}.event l
                    where l.entity_no = v.entity_no and l.version > v.version and s.no = any (l.streams)
                      and (s.history = 'latest'
                           or l.seq < (select max((select p.seq from ${schema}.event p where p.entity_no = b.no and p.version = b.version))
                                         from ${schema}.entity b where b.tenant = ? and b.type = ?))
                   offset 0)
 order by s.type, v.type, v.seq
