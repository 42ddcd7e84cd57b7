-- Lists the schemas of fanout in the current database.
-- Parameters: none. Reads the catalog.
SELECT n.nspname
  FROM pg_catalog.pg_proc p
  JOIN pg_catalog.pg_namespace n ON n.oid = p.pronamespace
 WHERE p.proname = 'erase_timers'
 ORDER BY n.nspname
