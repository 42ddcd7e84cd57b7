-- Fails with FO005 if the projection has ended its transaction. Precedes a checkpoint; commit-gate.sql has this check itself.
-- Reads: nothing · Locks: nothing
select case ${include:same-transaction} end
