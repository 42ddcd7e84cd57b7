-- Reads undecided events of an instance and an entity, in version order.
-- Parameters: 1 instance · 2 entity · 3 the version to start after · 4 limit · 5 payload byte limit
-- Returns the columns of read-log.sql; committed_at is 0. The first event is always returned.
-- Reads: queue_undecided by a range of the primary key; event and entity by one probe per event · Locks: nothing
select s.position, 0::bigint, s.entity_no, s.version, s.size, s.id, s.type, s.deleted, s.headers::text,
       (date_part('epoch', s.occurred_at) * 1000000)::bigint, t.tenant, t.type, t.id, s.payload::text, s.tenant_seq
  from (select u.position, u.tenant_seq, e.*, sum(e.size) over w as bytes, row_number() over w as nth
          from (select * from ${schema}.queue_undecided n
                 where n.instance = ? and n.entity_no = ? and n.version > ?
                 order by n.version limit ?) u
         cross join lateral (select * from ${schema}.event v where v.entity_no = u.entity_no and v.version = u.version offset 0) e
        window w as (order by u.version rows unbounded preceding)) s
 cross join lateral (select y.tenant, y.type, y.id from ${schema}.entity y where y.no = s.entity_no offset 0) t
 where s.bytes <= ? or s.nth = 1
 order by s.version
