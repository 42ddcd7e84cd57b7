-- Adds the filter :checked to a gain, or removes the gain if that is null. Changes no row if the attachment or the gain is gone.
-- Writes: attachment by primary key · Locks: that row, which a rebuild that starts has to wait for
update ${schema}.attachment a
   set declared = a.declared || pg_catalog.jsonb_build_object('gains', (
           select coalesce(pg_catalog.jsonb_agg(
                      case when g.gain -> 'id' <> p.id then g.gain
                           else pg_catalog.jsonb_insert(g.gain, '{checked, 0}', p.checked) end order by g.nth), '[]')
             from pg_catalog.jsonb_array_elements(a.declared -> 'gains') with ordinality g (gain, nth)
            where g.gain -> 'id' <> p.id or p.checked is not null))
  from (values (pg_catalog.to_jsonb(:gain::bigint), pg_catalog.to_jsonb(:checked::text))) p (id, checked)
 where a.no = :attachment and a.detached_at is null
   and ${include:open-gains a} @> pg_catalog.jsonb_build_array(pg_catalog.jsonb_build_object('id', p.id))
