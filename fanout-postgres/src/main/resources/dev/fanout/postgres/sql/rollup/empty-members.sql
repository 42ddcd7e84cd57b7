-- Deletes the entities' contributions to a rollup, before a rebuild.
-- Parameters: 1 rollup
-- Writes: rollup_member by the primary key · Locks: its rows
delete from ${schema}.rollup_member where rollup = ?
