-- Deletes a rollup's totals, before a rebuild.
-- Parameters: 1 rollup
-- Writes: rollup_part by the primary key · Locks: its rows
delete from ${schema}.rollup_part where rollup = ?
