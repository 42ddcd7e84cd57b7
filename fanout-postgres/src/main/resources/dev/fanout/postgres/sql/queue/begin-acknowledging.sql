-- Returns a row if the application's transaction can acknowledge items, and then makes its commit synchronous. Above READ COMMITTED, a
-- renewal of the lease would fail the acknowledgement.
-- Parameters: 1 schema
-- Reads: the catalog · Locks: nothing
-- MUST NOT name an object of the schema, because a missing privilege would abort the transaction.
select pg_catalog.set_config('synchronous_commit',
                             case pg_catalog.current_setting('synchronous_commit') when 'remote_apply' then 'remote_apply' else 'on' end, true)
  from pg_catalog.pg_namespace n
  join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = 'queue_held'
 where n.nspname = ? and pg_catalog.has_schema_privilege(n.oid, 'usage') and pg_catalog.has_table_privilege(c.oid, 'delete')
   and pg_catalog.current_setting('transaction_isolation') in ('read committed', 'read uncommitted')
   and not pg_catalog.current_setting('transaction_read_only')::boolean
