-- Returns the entries of read-coverage.sql for one function and its triggers.
-- Parameters: 1 schema · 2 function
select unnest(concat_ws(':', 'function', f.oid, f.xmin)
              || array(select concat_ws(':', 'trigger', t.oid, t.xmin) from pg_catalog.pg_trigger t where t.tgfoid = f.oid))
  from pg_catalog.pg_proc f
  join pg_catalog.pg_namespace n on n.oid = f.pronamespace
 where n.nspname = ? and f.proname = ? and f.pronargs = 0
