-- Forgets what entities add to a rollup, so that it can be filled again from history.
-- Parameters: 1 rollup
-- Writes: rollup_member by the primary key · Locks: its rows
delete from ${schema}.rollup_member where rollup = ?
