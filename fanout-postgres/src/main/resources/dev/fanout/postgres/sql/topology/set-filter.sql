-- Stores the declared filter of an attached child, and adds it to the child's filter history: the last 16 distinct filters in the
-- order of their first declaration, with '' for none. Nodes with another filter read the history before they pass an event.
-- A new filter becomes the only awaited one. A return to a known filter adds the newer of the two (see FilterHistories).
-- Parameters: 1 filter or null · 2 child · 3 filter or null
-- Writes: attachment · Locks: that row · Index: attachment_child_key
update ${schema}.attachment a
   set declared = pg_catalog.jsonb_strip_nulls(a.declared || pg_catalog.jsonb_build_object('filter', p.filter, 'filters', (
           select pg_catalog.jsonb_agg(k.filter order by k.no)
             from (select h.filter, min(h.no) as no
                     from pg_catalog.jsonb_array_elements_text(
                              coalesce(a.declared -> 'filters', '[]')
                              || pg_catalog.jsonb_build_array(coalesce(a.declared ->> 'filter', ''), coalesce(p.filter, '')))
                          with ordinality h (filter, no)
                    group by h.filter
                    order by 2 desc
                    limit 16) k))),
       awaited_filters = case
           when not coalesce(a.declared -> 'filters', '[]') @> pg_catalog.to_jsonb(coalesce(p.filter, '')) then array[coalesce(p.filter, '')]
           else (select pg_catalog.array_remove(a.awaited_filters, h.filter) || h.filter
                   from pg_catalog.jsonb_array_elements_text(a.declared -> 'filters') with ordinality h (filter, no)
                  where h.filter in (coalesce(a.declared ->> 'filter', ''), coalesce(p.filter, ''))
                  order by h.no desc limit 1) end
  from (values (?::text)) p (filter)
 where a.child = ? and a.declared ->> 'filter' is distinct from ?::text
