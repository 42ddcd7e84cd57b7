-- Reads the filter that was last declared for a child, with '' for none.
-- Reads: attachment by attachment_child_key · Locks: nothing
select coalesce(a.declared ->> 'filter', '') from ${schema}.attachment a where a.child = :child
