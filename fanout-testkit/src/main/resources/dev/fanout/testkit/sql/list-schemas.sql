-- Lists the schemas of fanout in the current database that the current role may use.
-- Parameters: none. Reads the catalog.
SELECT n.nspname
  FROM pg_catalog.pg_proc p
  JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace
 WHERE p.proname = 'erase_timers' AND pg_catalog.has_schema_privilege(n.oid, 'USAGE')
 ORDER BY n.nspname
