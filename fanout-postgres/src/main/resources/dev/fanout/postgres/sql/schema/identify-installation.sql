-- Distinguishes this database and schema from dropped ones with the same names. Search indexes store the text, so its format
-- MUST NOT change.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select d.oid || '/' || '${schema}'::regnamespace::oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database()
