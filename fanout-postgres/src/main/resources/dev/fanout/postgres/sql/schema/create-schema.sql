-- Creates the schema. Runs after lock-schema.sql: CREATE SCHEMA IF NOT EXISTS alone raises 23505 when two processes race.
-- Parameters: none
-- Reads and writes: pg_namespace · Locks: nothing more
create schema if not exists ${schema}
