-- Reads the children that confirm-move.sql would change.
-- Parameters: none
-- Reads: attachment, incarnation, rebuild (small) · Locks: nothing
select a.child from ${schema}.attachment a where ${include:awaits-confirmation}
