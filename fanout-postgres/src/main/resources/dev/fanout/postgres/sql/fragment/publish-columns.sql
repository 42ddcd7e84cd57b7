-- The leading result columns of the publish statements.
-- Requires: s, the row of seen; p, a row of placed
s.running,
       s.xmax + ((pg_catalog.age('3'::xid)::bigint + 3 - s.xmax) & 4294967295) as next,
       p.id as outbox_id, p.stream, p.partition, p.position,
       (date_part('epoch', p.committed_at) * 1000000)::bigint as committed_at
