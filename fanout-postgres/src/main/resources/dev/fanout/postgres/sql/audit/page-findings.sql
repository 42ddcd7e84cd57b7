-- Reads a page of the keys of an audit's findings.
-- Parameters: 1 audit · 2 the exact key to start after, or null · 3 limit
-- Reads: audit_finding by a range of its primary key · Locks: nothing
select f.exact_key, f.tenant, f.entity_type, f.entity_id
  from ${schema}.audit_finding f
 where f.audit = ? and f.key_hash > coalesce(pg_catalog.sha256(pg_catalog.decode(?, 'base64')), '')
 order by f.key_hash
 limit ?
