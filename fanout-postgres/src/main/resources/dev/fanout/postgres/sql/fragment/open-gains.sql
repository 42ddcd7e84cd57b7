-- The gains of the attachment given as the argument, as a JSON array, without those that a later rebuild has voided.
(select coalesce(pg_catalog.jsonb_agg(o.gain order by o.nth), '[]')
   from pg_catalog.jsonb_array_elements(${argument}.declared -> 'gains') with ordinality o (gain, nth)
  where (o.gain ->> 'attachment')::integer >= ${argument}.no)
