-- Erasure of personal data (docs/erasure.md).
--
-- Nodes of the previous release keep working: they read an erased event as an ordinary tombstone.

-- The last erasure of each erased entity. Its events below that version are erased in place, and the one at it is the tombstone.
create table ${schema}.erasure (
    entity_no bigint      primary key,
    version   bigint      not null,
    erased_at timestamptz not null,
    tenant    text        not null,
    foreign key (entity_no, tenant) references ${schema}.entity (no, tenant)
);

create index erasure_tenant on ${schema}.erasure (tenant, erased_at);

-- One row, from the first erasure on. Processes drop their caches when the count changes. A sequence would not do: its values can
-- commit out of order.
create table ${schema}.erasure_counter (
    singleton    boolean     primary key default true check (singleton),
    transactions bigint      not null,
    erased_at    timestamptz not null,
    cleared_at   timestamptz not null default '-infinity' -- when clear_erased_causes last cleared the causes that name no entity
);

-- As in V8, and also changes with each erasure.
create or replace function ${schema}.data_stamp() returns text
language plpgsql stable set jit = off as $$
begin
    return (select pg_catalog.concat_ws('/', i.no, pg_catalog.date_part('epoch', i.began_at), o.database_oid, o.table_oid,
                                        pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()),
                                        (select c.transactions from ${schema}.erasure_counter c where c.singleton))
              from (select n.no, n.began_at from ${schema}.incarnation n order by n.no desc limit 1) i
             cross join ${schema}.origin() o);
end
$$;

-- Removes an entity from every rollup, as the delivery of its tombstone would; the child may be paused, delayed or detached.
-- Follows the protocol of replace-members.sql and add-to-parts.sql, so a concurrent delivery fails with 23505 and is retried.
-- Waits for no lock: a locked member belongs to a running delivery, which the tombstone follows.
create function ${schema}.erase_from_rollups(p_tenant text, p_type text, p_id text, p_version bigint) returns void
language plpgsql volatile as $$
declare
    v_rollup text := '';
    v_member ${schema}.rollup_member;
begin
    loop
        select m.rollup into v_rollup from ${schema}.rollup_member m where m.rollup > v_rollup order by m.rollup limit 1;
        exit when not found;

        delete from ${schema}.rollup_member m
         where m.ctid = (select o.ctid from ${schema}.rollup_member o
                          where o.rollup = v_rollup and o.tenant = p_tenant and o.type = p_type and o.id = p_id
                            and o.group_id is not null and o.version < p_version
                          order by o.replaced desc limit 1 for update skip locked)
        returning m.* into v_member;
        continue when not found;

        insert into ${schema}.rollup_member (rollup, tenant, type, id, replaced, version)
        values (v_rollup, p_tenant, p_type, p_id, v_member.version, p_version);

        -- Merges the group's parts, so that the name of a group that is now empty disappears.
        with taken as (
            delete from ${schema}.rollup_part t
             where t.ctid = any (array(select o.ctid from ${schema}.rollup_part o
                                        where o.rollup = v_rollup and o.tenant = p_tenant and o.group_id = v_member.group_id
                                          for update skip locked))
            returning t.entities, t.amount
        )
        insert into ${schema}.rollup_part (rollup, tenant, group_id, entities, amount)
        select v_rollup, p_tenant, v_member.group_id, s.entities, s.amount
          from (select coalesce(sum(t.entities), 0) - 1 as entities, coalesce(sum(t.amount), 0) - v_member.amount as amount
                  from taken t) s
         where s.entities <> 0 or s.amount <> 0;
    end loop;
end
$$;

-- The streams that an entity's events were appended to. If pruning has removed some of the events, this includes each pruned stream
-- that carries the entity's type, or that has a child with a gate for the entity.
create function ${schema}.reached_streams(p_entity_no bigint, p_type text) returns integer[]
language plpgsql stable as $$
begin
    return array(
        select pg_catalog.unnest(v.streams) from ${schema}.event v where v.entity_no = p_entity_no
        union
        select s.no
          from ${schema}.pruned p
          join ${schema}.stream s on s.no = p.stream
         where not exists (select from ${schema}.event v where v.entity_no = p_entity_no and v.version = 1)
           and (p_type = any (s.entity_types)
                or exists (select from ${schema}.attachment a
                            cross join lateral (select from ${schema}.gate g
                                                 where g.attachment = a.no and g.entity_no = p_entity_no limit 1) g
                            where a.stream = s.no)));
end
$$;

-- Erases a prefix of the given entities, at least one. For each, under its lock: turns its events into tombstones, appends one more to
-- every stream that it reached, and clears its state. Leaves an entity alone that has no events since its last erasure.
-- p_events: the batch ends once it has rewritten that many events · p_channels: the wake channel of each lane
-- Returns the length of the prefix, and how many of those entities exist.
-- MUST wait for the first entity's lock only: a second wait could deadlock with a transaction of the application, and abort it.
create function ${schema}.erase_entities(
    p_tenants text[], p_types text[], p_ids text[], p_events integer, p_channels text[], out examined integer, out existing integer)
language plpgsql volatile
set lock_timeout = '30s' set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
    c_headers constant text := '{"fanout-erased": "true"}';
    v_no      bigint;
    v_entity  ${schema}.entity;
    v_before  bigint;
    v_routes  record;
    v_rows    bigint;
    v_events  bigint := 0;
    v_lanes   integer[] := '{}';
begin
    examined := 0;
    existing := 0;
    for i in 1 .. pg_catalog.cardinality(p_ids) loop
        select e.no into v_no from ${schema}.entity e where e.tenant = p_tenants[i] and e.type = p_types[i] and e.id = p_ids[i];
        if found then
            if existing = 0 then
                select e.* into v_entity from ${schema}.entity e where e.no = v_no for no key update;
            else
                select e.* into v_entity from ${schema}.entity e where e.no = v_no for no key update skip locked;
                exit when not found;
            end if;
            existing := existing + 1;

            v_before := coalesce((select r.version from ${schema}.erasure r where r.entity_no = v_no), 0);
            if v_before < v_entity.version then
                update ${schema}.event v
                   set type = v_entity.type || '.deleted', deleted = true, payload = 'null', headers = c_headers::jsonb,
                       size = pg_catalog.octet_length('null' || c_headers), key = null, span = null
                 where v.entity_no = v_no and v.version > v_before;
                get diagnostics v_rows = row_count;
                v_events := v_events + v_rows + 1;

                select coalesce(pg_catalog.array_agg(s.lane order by s.no), '{}') as lanes,
                       coalesce(pg_catalog.array_agg(s.no order by s.no), '{}') as streams,
                       coalesce(pg_catalog.array_agg(${schema}.append_partition(s, v_entity.tenant, v_entity.type, v_entity.id)
                                                     order by s.no), '{}') as partitions
                  into v_routes
                  from pg_catalog.unnest(${schema}.reached_streams(v_no, v_entity.type)) r (no)
                  join ${schema}.stream s on s.no = r.no;
                perform ${schema}.append(
                    v_entity.tenant, v_entity.type, v_entity.id, v_entity.version, null, null, true, true, null,
                    pg_catalog.gen_random_uuid(), v_entity.type || '.deleted', 'null', c_headers, true,
                    v_routes.lanes, v_routes.streams, v_routes.partitions, null, null, false, 1, null, null, null, null, null);
                v_lanes := v_lanes || v_routes.lanes;

                perform ${schema}.erase_from_rollups(v_entity.tenant, v_entity.type, v_entity.id, v_entity.version + 1);
                insert into ${schema}.erasure (entity_no, version, erased_at, tenant)
                values (v_no, v_entity.version + 1, pg_catalog.clock_timestamp(), v_entity.tenant)
                on conflict (entity_no) do update set version = excluded.version, erased_at = excluded.erased_at;
            end if;
        end if;
        examined := i;
        exit when v_events >= p_events;
    end loop;

    if v_events > 0 then
        insert into ${schema}.erasure_counter as c (transactions, erased_at) values (1, pg_catalog.clock_timestamp())
        on conflict (singleton) do update set transactions = c.transactions + 1, erased_at = pg_catalog.clock_timestamp();
        perform ${schema}.wake(0, p_channels[l.lane + 1], true) from (select distinct pg_catalog.unnest(v_lanes)) l (lane);
    end if;
end
$$;

-- Overwrites the stored failure causes that may quote erased events, and releases the entities that such events have parked.
-- Idempotent. It runs after each erasure and then periodically, because a delivery that read an event before the erasure can store
-- its failure afterwards. p_grace is the longest time that this can take for a child; a claimed queue item has no such limit.
-- Changes at most p_limit rows in each table that names entities, and returns how many it changed there.
-- Waits only for queues and their instances, in the order of lock-instance.sql. The next run takes the other locked rows.
create function ${schema}.clear_erased_causes(p_grace interval, p_limit integer) returns bigint
language plpgsql volatile set jit = off as $$
declare
    c_erased constant text := 'erased';
    v_counter   ${schema}.erasure_counter;
    v_instances bigint[];
    v_entities  bigint[];
    v_rows      bigint;
    v_changed   bigint := 0;
begin
    select c.* into v_counter from ${schema}.erasure_counter c;
    if not found then
        return 0;
    end if;

    -- Filter functions never see erased events, so a block that begins with one has an older cause.
    select pg_catalog.array_agg(s.instance), pg_catalog.array_agg(s.entity_no) into v_instances, v_entities
      from (select b.instance, b.entity_no
              from ${schema}.queue_block b
             cross join lateral (select r.version from ${schema}.erasure r where r.entity_no = b.entity_no limit 1) r
             where (b.cause <> c_erased or b.parked)
               and coalesce((select min(u.version) from ${schema}.queue_undecided u
                              where u.instance = b.instance and u.entity_no = b.entity_no), 0) <= r.version
             limit p_limit) s;
    if v_instances is not null then
        perform from ${schema}.queue q
          where q.no in (select i.queue from ${schema}.queue_instance i where i.no = any (v_instances))
          order by q.no for no key update;
        perform from ${schema}.queue_instance i where i.no = any (v_instances) order by i.no for no key update;
        update ${schema}.queue_block b set cause = c_erased, parked = false
          from unnest(v_instances, v_entities) s (instance, entity_no)
         where b.instance = s.instance and b.entity_no = s.entity_no;
        get diagnostics v_changed = row_count;
        -- The partitions' owners reload the blocks of an instance that has changed.
        update ${schema}.queue_instance i set change = pg_catalog.nextval('${schema}.queue_change') where i.no = any (v_instances);
    end if;

    -- Counting the request keeps a redelivery that is running from clearing it. A pending discard stays: the rest follows it.
    update ${schema}.parked_entity p
       set cause = c_erased, wish = coalesce(p.wish, 'REQUEUE'), wish_up_to = coalesce(p.wish_up_to, p.version),
           asks = p.asks + 1, asked_at = coalesce(p.asked_at, pg_catalog.clock_timestamp())
     where p.ctid = any (array(
           select b.ctid from ${schema}.parked_entity b
            cross join lateral (select r.version, r.erased_at from ${schema}.erasure r where r.entity_no = b.entity_no limit 1) r
            where b.cause <> c_erased and b.version < r.version and b.last_tried_at < r.erased_at + p_grace
            limit p_limit for no key update of b skip locked));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    update ${schema}.queue_held h set cause = c_erased
     where h.ctid = any (array(
           select b.ctid from ${schema}.queue_held b
            cross join lateral (select r.version from ${schema}.erasure r where r.entity_no = b.entity_no limit 1) r
            where b.cause <> c_erased and b.version < r.version
            limit p_limit for no key update of b skip locked));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- These causes name no entity, so all are overwritten, up to and including the first run after the grace period.
    if v_counter.cleared_at < v_counter.erased_at + p_grace then
        -- The prefix is how HandlerOutageStatusStore recognizes a starved queue.
        update ${schema}.failure f set cause = case when f.cause like 'starved: %' then 'starved: ' else '' end || c_erased
         where f.ctid = any (array(select b.ctid from ${schema}.failure b where b.cause not in (c_erased, 'starved: ' || c_erased)
                                      for no key update skip locked));
        update ${schema}.queue_behind k set cause = c_erased
         where k.ctid = any (array(
               select b.ctid from ${schema}.queue_behind b
                cross join lateral (select i.tenant from ${schema}.queue_instance i where i.no = b.instance limit 1) i
                cross join lateral (select from ${schema}.erasure r
                                     where r.tenant = i.tenant and r.erased_at > v_counter.cleared_at - p_grace limit 1) r
                where b.cause <> c_erased
                  for no key update of b skip locked));
        -- A drill's findings hold only entity ids.
        update ${schema}.rebuild r set cause = c_erased
         where r.ctid = any (array(select b.ctid from ${schema}.rebuild b
                                    where b.cause <> c_erased and b.cause !~ '^[0-9,]+ of [0-9,]+ entities differ'
                                      for no key update skip locked));
        update ${schema}.erasure_counter c set cleared_at = pg_catalog.now()
         where c.ctid = (select b.ctid from ${schema}.erasure_counter b for no key update skip locked);
    end if;
    return v_changed;
end
$$;

-- The counter holds no application data, and every consumer reads it. The functions run with the caller's table privileges.
grant select on ${schema}.erasure_counter to public;
grant execute on function ${schema}.erase_from_rollups, ${schema}.reached_streams, ${schema}.erase_entities,
    ${schema}.clear_erased_causes to public;

-- Existing roles that may delete events may also erase them.
do $$
declare
    v_role text;
begin
    for v_role in
        select distinct case a.grantee when 0 then 'public' else a.grantee::regrole::text end
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.event'::regclass and a.privilege_type = 'DELETE' and a.grantee <> c.relowner
    loop
        execute 'grant update on ${schema}.event to ' || v_role;
        execute 'grant select, insert, update on ${schema}.erasure, ${schema}.erasure_counter to ' || v_role;
    end loop;
end
$$;
