-- Counts the appends that a rebuild ignores, and finds a timer by its key alone.
--
-- Nodes of the previous release keep working. They use neither the table nor the function.

-- The appends that handlers made for a rebuild's replayed events. Each session has its own row, so no transaction waits for another.
-- No foreign key, because its lock could deadlock a handler with the start of the next rebuild, which deletes the rows.
create table ${schema}.ignored_append (
    rebuild integer not null,
    backend integer not null, -- the session's process id
    appends bigint  not null,
    primary key (rebuild, backend)
);

-- This warning never expired, and a kind that the nodes do not know would count against the status.
delete from ${schema}.problem where kind = 'replay_appended';

-- Appends that schedule a timer wait while the index is built, so only a small table gets it here.
do $$
begin
    if pg_catalog.pg_relation_size('${schema}.timer') <= 16 * 1024 * 1024 then
        create index if not exists timer_key on ${schema}.timer (key) where tenant <> 'default';
    end if;
end
$$;

-- Returns whether the default tenant, or else any other, has a timer with the key. Without the index timer_key, it probes the primary
-- key twice for each tenant that has timers. Plans are not cached, because one for an empty table may read a whole index.
create function ${schema}.has_timer(p_key text, p_in_default_tenant boolean) returns boolean
language plpgsql set enable_seqscan = off set jit = off set plan_cache_mode = force_custom_plan as $$
begin
    if p_in_default_tenant then
        return exists (select from ${schema}.timer t where t.tenant = 'default' and t.key = p_key);
    end if;
    if exists (select from pg_catalog.pg_index i where i.indexrelid = pg_catalog.to_regclass('${schema}.timer_key') and i.indisvalid) then
        return exists (select from ${schema}.timer t where t.key = p_key and t.tenant <> 'default');
    end if;
    return exists (
        with recursive tenants (name) as (
            (select t.tenant from ${schema}.timer t order by t.tenant limit 1)
            union all
            select (select t.tenant from ${schema}.timer t where t.tenant > k.name order by t.tenant limit 1)
              from tenants k where k.name is not null
        )
        select from tenants k
         cross join lateral (select from ${schema}.timer t where t.tenant = k.name and t.key = p_key limit 1) t
         where k.name <> 'default');
end
$$;

-- The function runs with the caller's table privileges.
grant execute on function ${schema}.has_timer to public;

-- Existing appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_grantee text;
begin
    for v_grantee in
        select distinct case a.grantee when 0 then 'public' else a.grantee::regrole::text end
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.timer'::regclass and a.grantee <> c.relowner and a.privilege_type = 'INSERT'
    loop
        execute 'grant select, insert, update, delete on ${schema}.ignored_append to ' || v_grantee;
    end loop;
end
$$;
