-- Forgets a rollup's totals, so that it can be filled again from history.
-- Parameters: 1 rollup
-- Writes: rollup_part by the primary key · Locks: its rows
delete from ${schema}.rollup_part where rollup = ?
