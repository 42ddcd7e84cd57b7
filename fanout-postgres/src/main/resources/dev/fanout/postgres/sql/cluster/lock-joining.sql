-- Blocks nodes of an earlier release from joining until the transaction ends (refuse_old_node in V14). Other nodes take no such lock.
-- Parameters: none
-- Reads: nothing · Locks: the advisory lock (OID of the table node, 0)
select pg_catalog.pg_advisory_xact_lock('${schema}.node'::pg_catalog.regclass::oid::integer, 0)
