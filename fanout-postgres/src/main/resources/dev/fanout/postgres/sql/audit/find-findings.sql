-- Reads those of the given keys that have a finding.
-- Parameters: 1 audit · 2 exact keys (text[])
-- Reads: audit_finding by primary key · Locks: nothing
select f.exact_key from ${schema}.audit_finding f
 where f.audit = ? and f.key_hash = any (array(select pg_catalog.sha256(pg_catalog.decode(k, 'base64')) from unnest(?::text[]) k))
