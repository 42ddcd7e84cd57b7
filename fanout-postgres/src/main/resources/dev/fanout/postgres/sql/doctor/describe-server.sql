-- Reads what all checks need to know about the server, the role and the schema. One row. Needs no privilege.
-- Parameters: none
-- Reads: settings and catalogs · Locks: nothing · Index: none needed
select pg_catalog.pg_is_in_recovery() as standby,
       pg_catalog.current_setting('default_transaction_read_only')::boolean as read_only,
       pg_catalog.quote_ident(current_user) as role,
       pg_catalog.quote_ident(session_user) as login,
       pg_catalog.quote_ident(pg_catalog.current_database()) as database,
       pg_catalog.to_regproc('aurora_version') is not null
           or coalesce(pg_catalog.current_setting('neon.timeline_id', true), '') <> '' as managed_storage,
       exists (select from pg_catalog.pg_class c
                where c.relnamespace = pg_catalog.to_regnamespace('${schema}') and c.relname = 'outbox_lane_0') as installed
