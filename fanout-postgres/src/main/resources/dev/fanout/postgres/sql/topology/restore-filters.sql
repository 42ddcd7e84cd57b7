-- Gives a reattached child the filter and the filter history of its deleted row, without the notes. MUST precede set-filter.sql
-- in the same transaction. Also records that the child is not new, because reattaching replays nothing.
-- Parameters: 1 the deleted row's declaration · 2 child
-- Writes: attachment · Locks: that row · Index: attachment_child_key
update ${schema}.attachment a
   set declared = pg_catalog.jsonb_strip_nulls(
           a.declared || pg_catalog.jsonb_build_object('filter', p.declared -> 'filter', 'filters', p.declared -> 'filters', 'new', false))
  from (values (?::text::jsonb)) p (declared)
 where a.child = ?
