-- Removes findings.
-- Parameters: 1 audit · 2 exact keys (text[])
-- Writes: audit_finding by primary key · Locks: those rows
delete from ${schema}.audit_finding f
 where f.audit = ? and f.key_hash = any (array(select pg_catalog.sha256(pg_catalog.decode(k, 'base64')) from unnest(?::text[]) k))
