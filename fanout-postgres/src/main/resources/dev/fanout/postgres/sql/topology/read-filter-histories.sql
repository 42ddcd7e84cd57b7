-- Reads the filter histories of those attached children whose filter has ever changed.
-- Parameters: 1 children (text[])
-- Reads: attachment by attachment_child_key · Locks: nothing
select a.child, coalesce(a.declared ->> 'filter', ''),
       array(select pg_catalog.jsonb_array_elements_text(a.declared -> 'filters')),
       array(select pg_catalog.jsonb_object_keys(a.declared -> 'filterNotes')), a.awaited_filters, a.awaited_types
  from ${schema}.attachment a
 where a.child = any (?::text[]) and a.detached_at is null and a.declared -> 'filters' is not null
