-- Checks whether the layout's tables exist and are readable. Raises no error, because it runs in the application's transaction.
-- A migration may be in progress, so it also requires the newest column that read-streams.sql or read-attachments.sql selects.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select count(*) = 2
       and bool_or(c.relname = 'stream'
                   and exists (select from pg_catalog.pg_attribute a where a.attrelid = c.oid and a.attname = 'history'))
  from pg_catalog.pg_class c
 where c.relnamespace = pg_catalog.to_regnamespace('${schema}')
   and c.relname in ('stream', 'attachment')
   and pg_catalog.has_schema_privilege(c.relnamespace, 'USAGE')
   and pg_catalog.has_table_privilege(c.oid, 'SELECT')
