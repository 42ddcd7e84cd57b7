-- Records who has received an entity, so that the tombstones of its erasure reach those children and instances only (docs/erasure.md).
--
-- Nodes of the previous release keep working: they deliver these tombstones to everyone, and their retention fills queue_receipt.

-- nodes_checked: no node that drops tombstones ran at the time. Without it, erasing again appends another tombstone.
-- types_recorded: erased_type holds the types of all the entity's erased events.
alter table ${schema}.erasure
    add column nodes_checked  boolean not null default false,
    add column types_recorded boolean not null default false;

-- The types of erased events. Not stored per entity, because a type can reveal personal data.
create table ${schema}.erased_type (
    entity_type text not null,
    event_type  text not null,
    primary key (entity_type, event_type)
);

-- Digests of the filters that each attachment of a child has had. A store outlives the attachment and its gates.
create table ${schema}.child_filter (
    child      text    not null,
    attachment integer not null,
    digest     text    not null,
    primary key (child, attachment, digest)
);

create function ${schema}.filter_digest(p_declared jsonb) returns text
language sql immutable as $$
    select pg_catalog.encode(pg_catalog.sha256(pg_catalog.convert_to(coalesce(p_declared ->> 'filter', ''), 'UTF8')), 'hex')
$$;

create function ${schema}.keep_child_filter() returns trigger
language plpgsql volatile as $$
begin
    insert into ${schema}.child_filter (child, attachment, digest)
    values (pg_catalog.split_part(new.child, '@', 1), new.no, ${schema}.filter_digest(new.declared))
    on conflict do nothing;
    return null;
end
$$;

create trigger keep_child_filter after insert or update of declared, child on ${schema}.attachment
   for each row execute function ${schema}.keep_child_filter();

insert into ${schema}.child_filter (child, attachment, digest)
select pg_catalog.split_part(a.child, '@', 1), a.no, ${schema}.filter_digest(a.declared) from ${schema}.attachment a;

-- The entities that an instance has received, once retention has removed the rows of queue_delivered.
create table ${schema}.queue_receipt (
    instance  bigint not null,
    entity_no bigint not null,
    tenant    text   not null,
    primary key (instance, entity_no),
    foreign key (instance, tenant) references ${schema}.queue_instance (no, tenant) on delete cascade,
    foreign key (entity_no, tenant) references ${schema}.entity (no, tenant)
);

create function ${schema}.keep_receipts() returns trigger
language plpgsql volatile set jit = off as $$
begin
    insert into ${schema}.queue_receipt (instance, entity_no, tenant)
    select distinct d.instance, d.entity_no, d.tenant
      from removed d
     cross join lateral (select i.removed_at from ${schema}.queue_instance i where i.no = d.instance limit 1) i
     where i.removed_at is null
    on conflict do nothing;
    return null;
end
$$;

create trigger keep_receipts after delete on ${schema}.queue_delivered
   referencing old table as removed for each statement execute function ${schema}.keep_receipts();

-- The queues whose stream had lost records to retention before there were receipts. Their instances up to last_instance may have
-- received entities up to last_entity, from records that were published until expired_until.
create table ${schema}.queue_receipt_gap (
    queue         integer     primary key references ${schema}.queue (no) on delete cascade,
    last_instance bigint      not null,
    last_entity   bigint      not null,
    expired_until timestamptz not null
);

insert into ${schema}.queue_receipt_gap (queue, last_instance, last_entity, expired_until)
select q.no, coalesce((select max(i.no) from ${schema}.queue_instance i), 0), coalesce((select max(e.no) from ${schema}.entity e), 0),
       max(l.committed_at)
  from ${schema}.queue q
  join ${schema}.attachment a on a.child = q.name
  join ${schema}.stream s on s.no = a.stream
 cross join lateral pg_catalog.generate_series(0, s.partitions - 1) p (partition)
 cross join lateral (select g.position, g.committed_at from ${schema}.log g
                      where g.stream = s.no and g.partition = p.partition order by g.position limit 1) l
 where l.position > 0
 group by q.no;

-- As in V13. Also refuses beside a node whose filters drop tombstones, records the event types, and repeats an erasure that was
-- made without that check. Such nodes have no partition sets either.
create or replace function ${schema}.erase_entities(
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
    v_old     text;
    v_last    ${schema}.erasure;
    v_types   jsonb := '[]';
begin
    -- MUST precede the query: either this transaction sees an old node, or refuse_node_after_erasure sees the erasure.
    perform pg_catalog.pg_advisory_xact_lock_shared('${schema}.node'::pg_catalog.regclass::oid::integer, 1);
    select pg_catalog.string_agg(n.name, ', ' order by n.name) into v_old from ${schema}.node n where not n.knows_sets;
    if v_old is not null then
        raise exception using errcode = 'object_not_in_prerequisite_state', message = pg_catalog.format(
            'nodes [%s] run an earlier release, which would drop the tombstones: upgrade or stop them. If they have crashed,'
            ' a running node removes them after one lease length', v_old);
    end if;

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

            select r.* into v_last from ${schema}.erasure r where r.entity_no = v_no;
            v_before := coalesce(v_last.version, 0);
            if v_before < v_entity.version or not v_last.nodes_checked then
                select v_types || coalesce(pg_catalog.jsonb_agg(pg_catalog.jsonb_build_array(v_entity.type, t.type)), '[]') into v_types
                  from (select distinct v.type from ${schema}.event v where v.entity_no = v_no and v.version > v_before) t
                 where not exists (select from ${schema}.erased_type k where k.entity_type = v_entity.type and k.event_type = t.type);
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
                insert into ${schema}.erasure (entity_no, version, erased_at, tenant, nodes_checked, types_recorded)
                values (v_no, v_entity.version + 1, pg_catalog.clock_timestamp(), v_entity.tenant, true,
                        coalesce(v_last.types_recorded, true) and v_rows = v_entity.version - v_before)
                on conflict (entity_no) do update
                   set version = excluded.version, erased_at = excluded.erased_at, nodes_checked = true,
                       types_recorded = excluded.types_recorded;
            end if;
        end if;
        examined := i;
        exit when v_events >= p_events;
    end loop;

    if v_events > 0 then
        insert into ${schema}.erasure_counter as c (transactions, erased_at) values (1, pg_catalog.clock_timestamp())
        on conflict (singleton) do update set transactions = c.transactions + 1, erased_at = pg_catalog.clock_timestamp();
        -- MUST follow the counter, whose lock keeps two erasures from waiting for each other's new types.
        insert into ${schema}.erased_type (entity_type, event_type)
        select t.pair ->> 0, t.pair ->> 1 from pg_catalog.jsonb_array_elements(v_types) t (pair)
        on conflict do nothing;
        perform ${schema}.wake(0, p_channels[l.lane + 1], true) from (select distinct pg_catalog.unnest(v_lanes)) l (lane);
    end if;
end
$$;

-- An old node that was suspended and evicted during an erasure would join again, and drop the tombstones.
create function ${schema}.refuse_node_after_erasure() returns trigger
language plpgsql volatile as $$
begin
    perform pg_catalog.pg_advisory_xact_lock(tg_relid::integer, 1);
    if exists (select from ${schema}.erasure r where r.nodes_checked) then
        raise exception using errcode = 'object_not_in_prerequisite_state', message = pg_catalog.format(
            'node %s cannot join: entities were erased, which its release does not support; upgrade fanout in that process', new.name);
    end if;
    return new;
end
$$;

create trigger refuse_node_after_erasure before insert on ${schema}.node
   for each row when (not new.knows_sets) execute function ${schema}.refuse_node_after_erasure();

-- The functions run with the caller's privileges. Only runners hold the privileges that select a role below.
grant execute on function ${schema}.filter_digest, ${schema}.keep_child_filter, ${schema}.keep_receipts,
    ${schema}.refuse_node_after_erasure to public;

do $$
declare
    v_role text;
begin
    for v_role in
        select distinct case a.grantee when 0 then 'public' else a.grantee::regrole::text end
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner
           and (c.oid, a.privilege_type) in (('${schema}.queue_delivered'::regclass, 'DELETE'), ('${schema}.erasure'::regclass, 'INSERT'),
                                             ('${schema}.attachment'::regclass, 'INSERT'), ('${schema}.attachment'::regclass, 'UPDATE'))
    loop
        execute 'grant select, insert on ${schema}.erased_type, ${schema}.child_filter to ' || v_role;
        execute 'grant select, insert, delete on ${schema}.queue_receipt to ' || v_role;
        execute 'grant select on ${schema}.queue_receipt_gap to ' || v_role;
    end loop;
end
$$;
