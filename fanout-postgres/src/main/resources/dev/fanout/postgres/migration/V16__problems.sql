-- fanout: problems that any process reports for the status.

-- A problem is shown until it expires or is deleted. A new report deletes the expired rows.
create table ${schema}.problem (
    kind       text        not null,
    subject    text        not null,
    severity   text        not null check (severity in ('WARNING', 'ERROR')),
    cause      text        not null,
    remedy     text        not null,
    expires_at timestamptz not null,
    primary key (kind, subject)
);

-- Existing roles that can append may report problems. Those that can read the lag may read them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct case a.privilege_type when 'INSERT' then 'select, insert, update, delete' else 'select' end as privileges,
               case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner
           and (c.oid, a.privilege_type) in (('${schema}.outbox'::regclass, 'INSERT'), ('${schema}.lag'::regclass, 'SELECT'),
                                             ('${schema}.progress'::regclass, 'SELECT'))
    loop
        execute 'grant ' || v_grant.privileges || ' on ${schema}.problem to ' || v_grant.grantee;
    end loop;
end
$$;
