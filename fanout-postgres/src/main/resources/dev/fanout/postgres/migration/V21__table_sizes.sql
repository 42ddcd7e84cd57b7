-- fanout: hourly samples of the tables' sizes, from which their daily growth is computed. They are kept for 25 hours.

create table ${schema}.size_sample (
    name       text        not null,
    sampled_at timestamptz not null,
    bytes      bigint      not null,
    primary key (name, sampled_at)
);

-- Existing roles that can run a node take the samples. Those that can read the lag may read them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct case a.privilege_type when 'INSERT' then 'insert, delete' else 'select' end as privileges,
               case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner
           and (c.oid, a.privilege_type) in (('${schema}.lease'::regclass, 'INSERT'), ('${schema}.lag'::regclass, 'SELECT'),
                                             ('${schema}.progress'::regclass, 'SELECT'))
    loop
        execute 'grant ' || v_grant.privileges || ' on ${schema}.size_sample to ' || v_grant.grantee;
    end loop;
end
$$;
