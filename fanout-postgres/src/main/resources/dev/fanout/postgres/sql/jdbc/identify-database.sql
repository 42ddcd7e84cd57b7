-- Reads the database's name, and whether the role may run identify-cluster.sql. Raises no error, because it runs in the
-- application's transaction.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select pg_catalog.current_database(), pg_catalog.has_function_privilege('pg_catalog.pg_control_system()', 'EXECUTE')
