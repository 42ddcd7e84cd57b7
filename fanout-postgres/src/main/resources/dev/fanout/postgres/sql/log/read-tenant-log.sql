-- Reads the events of a tenant in a stream that numbers them, in order, in one snapshot.
-- Parameters: 1 stream · 2 tenant · 3 number of the last event that is known · 4 how many at the most · 5 bytes of payload at the most
-- Returns the columns of read-log.sql, with 0 for the position and the time of publication, and last the current incarnation. The first
--   event comes in any case; the first that would go over the bytes ends the page.
-- Reads: tenant_log by a range of the primary key; event by (entity, version) and entity by primary key, once per event; incarnation
-- Locks: nothing
select 0::bigint, 0::bigint,
       s.entity_no, s.version, s.size, s.id, s.type, s.deleted, s.headers::text,
       (date_part('epoch', s.occurred_at) * 1000000)::bigint,
       s.tenant, s.entity_type, s.entity_id, s.payload::text, s.tenant_seq,
       (select i.no from ${schema}.incarnation i order by i.no desc limit 1)
  from (select l.tenant_seq, l.tenant, e.*,
               sum(e.size) over (order by l.tenant_seq rows unbounded preceding) as bytes,
               row_number() over (order by l.tenant_seq rows unbounded preceding) as nth
          from (select g.tenant_seq, g.tenant, g.entity_no, g.version from ${schema}.tenant_log g
                 where g.stream = ? and g.tenant = ? and g.tenant_seq > ?
                 order by g.tenant_seq limit ?) l
         cross join lateral (select v.entity_no, v.version, v.size, v.id, v.type, v.deleted, v.headers, v.occurred_at, v.payload,
                                    t.type as entity_type, t.id as entity_id
                               from ${schema}.event v
                               join ${schema}.entity t on t.no = v.entity_no
                              where v.entity_no = l.entity_no and v.version = l.version
                             offset 0) e) s
 where s.bytes <= ? or s.nth = 1
 order by s.tenant_seq
