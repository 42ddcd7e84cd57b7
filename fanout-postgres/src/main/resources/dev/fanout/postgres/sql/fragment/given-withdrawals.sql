-- The withdrawals in the parameters, as u, each with its entity e.
unnest(:kinds::text[], :readers::bigint[], :tenants::text[], :types::text[], :ids::text[], :versions::bigint[])
       with ordinality u (kind, reader, tenant, type, id, version, nth)
 cross join lateral (select o.no from ${schema}.entity o where (o.tenant, o.type, o.id) = (u.tenant, u.type, u.id) limit 1) e
