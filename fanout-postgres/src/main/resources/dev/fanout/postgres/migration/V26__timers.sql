-- fanout: timers, which are appends that wait for their due time. The view timers is public API; docs/timers.md describes it.
--
-- Nodes of the previous release keep working. They fire no timer, and their erasures delete timers through the trigger.

-- The arrays hold the encoded events in order. The entity need not exist yet.
create table ${schema}.timer (
    due_at          timestamptz not null,
    fire_at         timestamptz not null, -- the next attempt; never before due_at or the time of scheduling
    entity_version  bigint      not null, -- at scheduling, 0 if absent: a later erasure has a higher version
    size            bigint      not null, -- bytes of payloads and headers
    attempts        integer     not null default 0,
    deletes         boolean     not null, -- the last event is a tombstone
    history_only    boolean     not null,
    tenant          text        not null,
    key             text        not null,
    entity_type     text        not null,
    entity_id       text        not null,
    idempotency_key text,
    cause           text,                 -- why the last attempt was refused
    streams         text[]      not null, -- named by the append; empty if the entity's type selects them
    event_ids       text[]      not null,
    event_types     text[]      not null,
    payloads        text[]      not null,
    headers         text[]      not null,
    primary key (tenant, key)
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = off);

create index timer_fire_at on ${schema}.timer (fire_at);

-- The id comes first, so that the planner cannot take this index for a lookup by tenant and key.
create index timer_entity on ${schema}.timer (entity_id, entity_type);

create index timer_refused on ${schema}.timer (due_at) where cause is not null;

create view ${schema}.timers as
select t.tenant, t.key, t.entity_type, t.entity_id, t.due_at, t.fire_at as next_attempt_at, t.attempts, t.cause from ${schema}.timer t;

-- A function, so that the application's session cannot cache a sequential scan that it planned while the table was empty.
create function ${schema}.cancel_timer(p_tenant text, p_key text) returns boolean
language plpgsql volatile set enable_seqscan = off set jit = off as $$
begin
    delete from ${schema}.timer t where t.tenant = p_tenant and t.key = p_key;
    return found;
end
$$;

-- MUST skip locked timers: the erasure holds the entity's lock, for which their transaction may wait. Such a timer can no longer
-- fire, and sweep-erased-timers.sql deletes it.
-- The concatenation keeps the planner from scanning all timers of the tenant through the primary key.
create function ${schema}.erase_timers() returns trigger
language plpgsql volatile as $$
begin
    delete from ${schema}.timer d
     where d.ctid = any (array(
           select t.ctid
             from (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = new.entity_no limit 1) e
            cross join lateral (select o.ctid from ${schema}.timer o
                                 where o.entity_id = e.id and o.entity_type = e.type and o.tenant || '' = e.tenant
                                   for update skip locked) t));
    return null;
end
$$;

create trigger erase_timers after insert or update of version on ${schema}.erasure
   for each row execute function ${schema}.erase_timers();

-- The functions run with the caller's table privileges.
grant execute on function ${schema}.cancel_timer, ${schema}.erase_timers to public;

-- Existing readers, appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct g.privileges, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from (values ('${schema}.lag'::regclass, 'SELECT', 'select on ${schema}.timers'),
                       ('${schema}.problem'::regclass, 'SELECT', 'select on ${schema}.timers'),
                       ('${schema}.outbox'::regclass, 'INSERT', 'select, insert, update, delete on ${schema}.timer'),
                       ('${schema}.lease'::regclass, 'INSERT', 'select, insert, update, delete on ${schema}.timer'),
                       ('${schema}.erasure'::regclass, 'INSERT', 'select, insert, update, delete on ${schema}.timer')
               ) g (relation, held, privileges)
          join pg_catalog.pg_class c on c.oid = g.relation
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner and a.privilege_type = g.held
    loop
        execute 'grant ' || v_grant.privileges || ' to ' || v_grant.grantee;
    end loop;
end
$$;
