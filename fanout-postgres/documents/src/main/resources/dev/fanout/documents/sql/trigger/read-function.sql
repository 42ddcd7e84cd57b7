-- Returns a trigger function's text, whether it prints times in UTC, and whether this role may replace it.
-- Parameters: 1 schema · 2 function
select f.prosrc, 'TimeZone=UTC' = any (f.proconfig),
       pg_catalog.pg_has_role(f.proowner, 'usage') and pg_catalog.has_schema_privilege(n.oid, 'create')
  from pg_catalog.pg_proc f
  join pg_catalog.pg_namespace n on n.oid = f.pronamespace
 where n.nspname = ? and f.proname = ? and f.pronargs = 0
