-- Lists the pending rebuild requests, earliest expiry first.
-- Parameters: none
-- Reads: rebuild_request (small) · Locks: nothing
select q.id, q.child, case when q.in_place then q.options || 'IN_PLACE'::text else q.options end
  from ${schema}.rebuild_request q
 where not q.answered and q.expires_at > pg_catalog.clock_timestamp()
 order by q.expires_at, q.id
