-- Finds the tenants that have an entity of this type and id, among the first :limit tenants. It skips from tenant to tenant,
-- because an index on (type, id) would be one more to write for each new entity.
-- Returns one row: the tenants, and whether all were examined.
-- Reads: entity, two probes for each tenant · Locks: nothing · Index: entity_tenant_type_id_key
with recursive tenants (tenant, rank) as (
    (select e.tenant, 1 from ${schema}.entity e order by e.tenant limit 1)
    union all
    select n.tenant, t.rank + 1
      from tenants t
     cross join lateral (select e.tenant from ${schema}.entity e where e.tenant > t.tenant order by e.tenant limit 1) n
     where t.rank <= :limit
)
select array(select t.tenant
               from tenants t
              cross join lateral (select from ${schema}.entity e where e.tenant = t.tenant and e.type = :type and e.id = :id limit 1) found
              where t.rank <= :limit
              order by t.rank),
       not exists (select from tenants t where t.rank > :limit)
