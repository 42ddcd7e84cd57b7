-- fanout: rate limits. The view rate_limits and the new columns of the view lag are public API (docs/rate-limits.md).

-- The rate that nodes declare, and the one with which an operator overrides it. The key is the child's name, because a rebuild
-- replaces the attachment.
create table ${schema}.rate_limit (
    child    text    not null,
    scope    text    not null check (scope in ('CHILD', 'REBUILD', 'INSTANCE')),
    tenant   text    not null, -- tenant and instance are empty unless the limit is that of a single instance
    instance text    not null,
    source   text    not null check (source in ('DECLARED', 'OPERATOR')),
    events   integer not null check (events between 1 and 1000000000),
    seconds  integer not null check (seconds between 1 and 86400),
    stamp    integer not null default 1 + (pg_catalog.random() * 2000000000)::integer, -- the sum shows processes that a row has changed
    primary key (child, scope, tenant, instance, source)
);

-- The last reservation of permits for a child, its rebuild or a single instance. A saturated limit makes five a second, whatever
-- its rate. Times are seconds after reserved_at, so a clock that is set back delays nothing.
create table ${schema}.rate_schedule (
    child           text             not null,
    scope           text             not null,
    tenant          text             not null,
    instance        text             not null,
    reserved_at     timestamptz      not null,
    starts_in       double precision not null,
    length          double precision not null,
    per_second      double precision not null,
    throttled_until timestamptz      not null,
    primary key (child, scope, tenant, instance)
) with (fillfactor = 50);

-- The limits of the attached children. The limit for each instance is throttled if any instance without its own limit is.
create view ${schema}.rate_limits as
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

-- The view of V14, with the limit that applies to each partition.
create or replace view ${schema}.lag as
select r.resource, r.behind, r.late, r.silence, r.parked, r.lost, n.name as owner, f.failed_at, f.cause as last_error,
       r.unfilled, r.needs_rebuild, t.rate as rate_limit, coalesce(t.throttled and r.behind > 0, false) as throttled
  from (select 'lane/' || b.lane as resource, b.waiting as behind, coalesce(b.age, '0') as late, b.silence,
               null::bigint as parked, null::bigint as lost, null::integer as attachment, null::integer as partition,
               null::bigint as unfilled, null::boolean as needs_rebuild, null::text as child
          from ${schema}.backlog b
        union all
        select 'child/' || p.child || '/' || p.partition, p.due - p.position + p.unfilled, coalesce(p.age, '0'), null,
               case when (select s.sealed_sets = '{}' from ${schema}.stream s where s.no = p.stream) then p.parked + p.parked_of_history
                    else (select count(*) from (select from ${schema}.parked_event k
                                                 where k.attachment = p.attachment and k.partition = p.partition
                                                   and k.entity_no between (select 0) and (select 9223372036854775807)
                                                 order by k.entity_no, k.version limit (select 10000)) k)
               end,
               p.lost, p.attachment, p.partition, p.unfilled, p.needs_rebuild, p.child
          from ${schema}.progress p) r
  left join ${schema}.lease l on l.resource = r.resource
  left join ${schema}.node n on n.id = l.node
  left join ${schema}.failure f on f.attachment = r.attachment and f.partition = r.partition
  left join lateral (select k.rate, k.throttled from ${schema}.rate_limits k
                      where k.child = pg_catalog.split_part(r.child, '@', 1)
                        and (k.scope = 'CHILD' or k.scope = 'REBUILD' and (r.unfilled > 0 or k.child <> r.child))
                      order by k.scope desc limit 1) t on true;

-- Existing readers and appenders get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct g.privileges, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from (values ('${schema}.lag'::regclass, 'SELECT', 'select on ${schema}.rate_limits'),
                       ('${schema}.outbox'::regclass, 'INSERT',
                        'select, insert, update, delete on ${schema}.rate_limit, ${schema}.rate_schedule')) g (relation, held, privileges)
          join pg_catalog.pg_class c on c.oid = g.relation
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner and a.privilege_type = g.held
    loop
        execute 'grant ' || v_grant.privileges || ' to ' || v_grant.grantee;
    end loop;
end
$$;
