-- Returns a function's entry in the coverage, as read-coverage.sql builds it.
-- Parameters: 1 schema · 2 function
select concat_ws(':', 'function', f.oid, f.xmin)
  from pg_catalog.pg_proc f
  join pg_catalog.pg_namespace n on n.oid = f.pronamespace
 where n.nspname = ? and f.proname = ? and f.pronargs = 0
