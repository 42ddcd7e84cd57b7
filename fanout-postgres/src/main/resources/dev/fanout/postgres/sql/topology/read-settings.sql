-- Reads the declared settings of an attached child.
-- Parameters: 1 child
-- Reads: attachment by its name · Locks: nothing
select a.settings::text from ${schema}.attachment a where a.child = ? and a.detached_at is null
