-- Reads what entities add to a rollup now. A row for each that has ever been seen, with its place in the parameters.
-- Parameters: 1 tenants · 2 types · 3 ids (text[]) · 4 rollup
-- Reads: rollup_member, one backward probe of the primary key per entity · Locks: nothing
select n.ord, m.version, m.group_id, m.amount
  from unnest(?::text[], ?::text[], ?::text[]) with ordinality n (tenant, type, id, ord)
 cross join lateral (select o.version, o.group_id, o.amount from ${schema}.rollup_member o
                      where o.rollup = ? and o.tenant = n.tenant and o.type = n.type and o.id = n.id
                      order by o.replaced desc limit 1) m
