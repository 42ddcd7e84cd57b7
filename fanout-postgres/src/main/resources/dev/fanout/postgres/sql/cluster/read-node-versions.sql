-- Reads the last migration that each node knows.
-- Parameters: none
-- Reads: node (small) · Locks: nothing
select n.id, n.schema_version from ${schema}.node n
