-- Reads the declared settings of an attached child. A start calls it before it migrates, when the column may not exist.
-- Parameters: 1 child
-- Reads: attachment by its name · Locks: nothing
select coalesce(pg_catalog.to_jsonb(a) ->> 'settings', '{}') from ${schema}.attachment a where a.child = ? and a.detached_at is null
