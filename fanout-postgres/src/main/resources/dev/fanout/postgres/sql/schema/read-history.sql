-- Reads which migrations of this library the schema has: its own Flyway history, not the application's.
-- A row has a version only if a release must know that migration to start. Earlier releases read only such rows.
-- Parameters: none
-- Reads: flyway_schema_history (a handful of rows) · Locks: nothing · Index: none needed
select coalesce(version, pg_catalog.substring(script, '^V([0-9]+)__')) as version, script, checksum, success,
       version is not null as required
  from ${schema}.flyway_schema_history
 where version is not null or script ~ '^V[0-9]+__'
 order by installed_rank
