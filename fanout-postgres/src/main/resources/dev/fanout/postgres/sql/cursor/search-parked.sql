-- Searches a child's parked entities after a position, oldest first. The columns are those of page-parked.sql. It uses strpos and not
-- LIKE, so that no character is a wildcard.
-- An empty :tenant, :id_part or :cause_part matches any.
-- Reads: parked_entity by parked_entity_order, which needs the test for '-infinity'; entity and event by their keys; parked_event, a range of the primary key per entity listed
-- Locks: nothing · For operators, not for frequent calls.
select b.tenant, b.type, b.id, b.version, e.id, b.cause, b.attempts,
       (extract(epoch from b.parked_at) * 1000000)::bigint, (extract(epoch from b.last_tried_at) * 1000000)::bigint,
       (select count(*) from ${schema}.parked_event p where p.attachment = b.attachment and p.entity_no = b.entity_no), b.entity_no
  from (select o.*, t.tenant, t.type, t.id
          from (select :tenant::text as tenant, pg_catalog.lower(:id_part::text) as id, pg_catalog.lower(:cause_part::text) as cause) s
          join ${schema}.parked_entity o on o.attachment = :attachment and (o.parked_at, o.entity_no) > (:after_parked_at::timestamptz, :after_entity)
           and o.parked_at > '-infinity'
         cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = o.entity_no limit 1) t
         where s.tenant in ('', t.tenant) and pg_catalog.strpos(pg_catalog.lower(t.id collate "default"), s.id) > 0
           and (s.cause = '' or pg_catalog.strpos(pg_catalog.lower(o.cause), s.cause) > 0)
         order by o.parked_at, o.entity_no limit :limit) b
  left join lateral (select v.id from ${schema}.event v where v.entity_no = b.entity_no and v.version = b.version limit 1) e on true
 order by b.parked_at, b.entity_no
