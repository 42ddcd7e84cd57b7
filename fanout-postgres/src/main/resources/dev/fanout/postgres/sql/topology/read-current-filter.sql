-- Reads the filter that was last declared for a child, with '' for none, and its notes. A start calls it before it migrates.
-- Reads: attachment by attachment_child_key · Locks: nothing
select coalesce(a.declared ->> 'filter', ''), array(select pg_catalog.jsonb_object_keys(a.declared -> 'filterNotes'))
  from ${schema}.attachment a where a.child = :child
