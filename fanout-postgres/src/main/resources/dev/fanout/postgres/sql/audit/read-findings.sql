-- Reads an audit's oldest findings.
-- Parameters: 1 audit · 2 limit
-- Reads: the view audit_findings, all rows of the audit · Locks: nothing
select f.kind, f.key, f.tenant, f.entity_type, f.entity_id, f.fields, (extract(epoch from f.found_at) * 1000000)::bigint as found_at
  from ${schema}.audit_findings f
 where f.audit = ?
 order by f.found_at, f.key collate "C"
 limit ?
