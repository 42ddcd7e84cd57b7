-- Gives a reattached child the filter, the filter history and the gains of its deleted row, without the notes. MUST precede set-filter.sql
-- in the same transaction. Also records that the child is not new, because reattaching replays nothing.
-- Parameters: 1 the deleted row's awaited filters · 2 its awaited types · 3 its declaration · 4 child
-- Writes: attachment · Locks: that row · Index: attachment_child_key
update ${schema}.attachment a
   set declared = pg_catalog.jsonb_strip_nulls(
           a.declared || pg_catalog.jsonb_build_object('filter', p.declared -> 'filter', 'filters', p.declared -> 'filters', 'new', false,
               'gains', (select pg_catalog.jsonb_agg(g || pg_catalog.jsonb_build_object('attachment', a.no))
                           from pg_catalog.jsonb_array_elements(p.declared -> 'gains') g))),
       awaited_filters = ?::text::text[], awaited_types = ?::text::text[]
  from (values (?::text::jsonb)) p (declared)
 where a.child = ?
