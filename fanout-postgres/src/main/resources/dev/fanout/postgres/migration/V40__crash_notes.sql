-- fanout: finds an event that kills its process. The new columns have constant defaults, and earlier releases ignore them.
-- deaths counts the owners that did not release the lease. calling is the key of a suspected event while its call runs, and
-- crashed_in holds such a key for each death during a call.

alter table ${schema}.lease
    add column deaths integer not null default 0,
    add column calling text,
    add column crashed_in text[] not null default '{}';

-- The roles that prune the history also delete the entities of events without an id.
do $$
declare
    v_role text;
begin
    for v_role in
        select case a.grantee when 0 then 'public' else a.grantee::regrole::text end
          from pg_catalog.pg_class c cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.event'::regclass and a.grantee <> c.relowner and a.privilege_type = 'DELETE'
    loop
        execute 'grant delete on ${schema}.entity to ' || v_role;
    end loop;
end
$$;
