-- Changes the kind of an attached projection and of a generation that is being backfilled. Marks them, so that processes that
-- declare the previous kind keep running them.
-- Parameters: 1 kind · 2 child · 3 kind
-- Writes: attachment (small, full scan) · Locks: those rows
update ${schema}.attachment a
   set kind = ?, declared = a.declared || '{"kindChanged": true}'
 where pg_catalog.split_part(a.child, '@', 1) = ? and a.detached_at is null and a.kind <> ?
   and a.kind in ('PLAIN', 'SELF_GATED', 'TRANSACTIONAL')
