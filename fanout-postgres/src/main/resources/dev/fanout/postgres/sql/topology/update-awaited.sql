-- Adds :filter to a child's awaited filters if it is still the current one, and adds and removes awaited types.
-- Writes: attachment · Locks: that row · Index: attachment_child_key
update ${schema}.attachment a
   set awaited_filters = case when coalesce(a.declared ->> 'filter', '') = :filter::text
                              then pg_catalog.array_remove(a.awaited_filters, :filter::text) || :filter::text
                              else a.awaited_filters end,
       awaited_types = array(select pg_catalog.unnest(a.awaited_types || :added_types::text[])
                             except select pg_catalog.unnest(:removed_types::text[]))
 where a.child = :child
