-- Rate limits.

-- The limits of the attached children. The limit for each instance is throttled if any instance without its own limit is.
create or replace view ${schema}.rate_limits as
select l.child, l.scope, nullif(l.tenant, '') as tenant, nullif(l.instance, '') as instance,
       l.rates[1] as rate, l.per_second[1] as per_second,
       case when l.is_declared then l.rates[pg_catalog.cardinality(l.rates)] end as declared, l.overridden,
       (l.scope <> 'CHILD' or not a.paused) and exists (
           select from ${schema}.rate_schedule s
            where s.child = l.child and s.scope = l.scope and s.throttled_until > pg_catalog.clock_timestamp()
              and s.tenant = l.tenant and s.instance = l.instance
           union all
           select from ${schema}.rate_schedule s
            where l.scope = 'INSTANCE' and l.instance = ''
              and s.child = l.child and s.scope = l.scope and s.throttled_until > pg_catalog.clock_timestamp()
              and not exists (select from ${schema}.rate_limit o
                               where (o.child, o.scope, o.tenant, o.instance) = (s.child, s.scope, s.tenant, s.instance))) as throttled
  from (select r.child, r.scope, r.tenant, r.instance,
               pg_catalog.array_agg(r.events || '/' || case u.units when 1 then '' else u.units::text end || u.unit
                                    order by r.source desc) as rates,
               pg_catalog.array_agg(r.events::double precision / r.seconds order by r.source desc) as per_second,
               pg_catalog.bool_or(r.source = 'DECLARED') as is_declared, pg_catalog.bool_or(r.source = 'OPERATOR') as overridden
          from ${schema}.rate_limit r
         cross join lateral (select v.unit, r.seconds / v.seconds as units
                               from (values ('d', 86400), ('h', 3600), ('min', 60), ('s', 1)) v (unit, seconds)
                              where r.seconds % v.seconds = 0 order by v.seconds desc limit 1) u
         group by r.child, r.scope, r.tenant, r.instance) l
  join ${schema}.attachment a on a.child = l.child and a.detached_at is null;
