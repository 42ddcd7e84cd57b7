-- Checks whether the tables exist and are readable. Raises no error, because it runs in the application's transaction.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select count(*) = 2
  from pg_catalog.pg_class c
 where c.relnamespace = pg_catalog.to_regnamespace('${schema}')
   and c.relname in ('stream', 'attachment')
   and pg_catalog.has_schema_privilege(c.relnamespace, 'USAGE')
   and pg_catalog.has_table_privilege(c.oid, 'SELECT')
