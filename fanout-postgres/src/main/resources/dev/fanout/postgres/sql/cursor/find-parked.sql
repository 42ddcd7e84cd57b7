-- Reads one parked entity of a child. The columns are those of search-parked.sql, without the last.
-- Parameters: 1 attachment · 2 tenant · 3 type · 4 id
-- Reads: entity, parked_entity and event by their keys; parked_event, a range of the primary key · Locks: nothing
select t.tenant, t.type, t.id, b.version, e.id, b.cause, b.attempts,
       (extract(epoch from b.parked_at) * 1000000)::bigint, (extract(epoch from b.last_tried_at) * 1000000)::bigint,
       (select count(*) from ${schema}.parked_event p where p.attachment = b.attachment and p.entity_no = b.entity_no)
  from ${schema}.entity t
 cross join lateral (select * from ${schema}.parked_entity o where o.attachment = ? and o.entity_no = t.no limit 1) b
  left join lateral (select v.id from ${schema}.event v where v.entity_no = b.entity_no and v.version = b.version limit 1) e on true
 where t.tenant = ? and t.type = ? and t.id = ?
