-- Records which handlers use timers, so that only their parked events block the switch of a blue/green rebuild.
--
-- Nodes of the previous release keep working. They do not use the table.

-- The children whose handlers have scheduled or cancelled a timer, or have tried to for a replayed event. Concurrent first calls each
-- insert their own row, so no transaction waits for another.
create table ${schema}.timer_caller (
    child       text        not null, -- its name at that time
    backend     integer     not null default pg_catalog.pg_backend_pid(), -- the session's process id
    recorded_at timestamptz not null default pg_catalog.now(), -- the start of the transaction
    primary key (child, backend)
);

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
        execute 'grant select, insert, update, delete on ${schema}.timer_caller to ' || v_grantee;
    end loop;
end
$$;
