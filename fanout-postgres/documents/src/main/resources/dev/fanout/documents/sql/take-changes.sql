-- Deletes and returns a batch of changes.
-- Parameters: 1 whether writers skip NOTIFY until the commit · 2 definition · 3 definition · 4 keys per page
-- Locks: the definition's row
select t.dependency, t.keys, t.more
  from (select case when ? then pg_catalog.pg_try_advisory_xact_lock(${schema}.document_wake_key(?)) end, ?::text offset 0) p (muted, name)
 cross join lateral ${schema}.document_take_changes(p.name, ?) t
