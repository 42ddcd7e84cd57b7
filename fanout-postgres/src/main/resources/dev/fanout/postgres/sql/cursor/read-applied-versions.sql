-- Reads the highest version that a child has applied of each entity, in the order of the arrays. 0 stands for none.
-- An attachment that has ended has applied nothing, as in read-gate.sql.
-- Reads: attachment by primary key; for each entity, entity by its unique key and gate by one backward probe · Locks: nothing
select coalesce(h.version, 0)
  from rows from (pg_catalog.unnest(:tenants::text[]), pg_catalog.unnest(:types::text[]), pg_catalog.unnest(:ids::text[]))
       with ordinality w (tenant, type, id, nth)
  left join lateral (select e.no from ${schema}.entity e where e.tenant = w.tenant and e.type = w.type and e.id = w.id limit 1) t on true
  left join lateral (select g.version from ${schema}.gate g
                      where g.attachment = :attachment and g.entity_no = t.no
                        and exists (select from ${schema}.attachment a where a.no = :attachment and a.detached_at is null)
                      order by g.version desc limit 1) h on true
 order by w.nth
