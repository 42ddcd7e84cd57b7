-- Serialises transactions that may begin an incarnation. An advisory lock, so that the periodic check writes nothing.
-- Parameters: none
-- Reads: nothing · Locks: the advisory lock (OID of the table incarnation, 0), until the transaction ends
select pg_catalog.pg_advisory_xact_lock('${schema}.incarnation'::pg_catalog.regclass::oid::integer, 0)
