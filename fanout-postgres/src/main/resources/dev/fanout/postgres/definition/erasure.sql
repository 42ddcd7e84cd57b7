-- Erasure: rewriting an entity's events, finding its recipients, and removing what other features have stored about it.

-- Returns the digest of an attachment's filter.
create or replace function ${schema}.filter_digest(p_declared jsonb) returns text
language sql immutable as $$
    select pg_catalog.encode(pg_catalog.sha256(pg_catalog.convert_to(coalesce(p_declared ->> 'filter', ''), 'UTF8')), 'hex')
$$;

-- Records the digest of each filter that an attachment has had in child_filter.
create or replace function ${schema}.keep_child_filter() returns trigger
language plpgsql volatile as $$
begin
    insert into ${schema}.child_filter (child, attachment, digest)
    values (pg_catalog.split_part(new.child, '@', 1), new.no, ${schema}.filter_digest(new.declared))
    on conflict do nothing;
    return null;
end
$$;

-- A data-only restore loads attachment first, whose trigger fills child_filter. The dump's own rows must then not fail as duplicates.
create or replace function ${schema}.skip_known_child_filter() returns trigger
language plpgsql volatile as $$
begin
    if exists (select from ${schema}.child_filter f
                where f.child = new.child and f.attachment = new.attachment and f.digest = new.digest) then
        return null;
    end if;
    return new;
end
$$;

-- Records in queue_receipt which entities an instance has received, when their rows of queue_delivered are deleted.
-- Keeps no receipt for an entity without events. Nothing would remove it.
create or replace function ${schema}.keep_receipts() returns trigger
language plpgsql volatile set jit = off as $$
begin
    if not exists (select from removed) then
        return null;
    end if;
    -- Either the insert sees that the events are gone, or pruning sees the receipts (begin-pruning.sql).
    perform pg_catalog.pg_advisory_xact_lock_shared('${schema}.queue_receipt'::pg_catalog.regclass::oid::integer, 1);
    insert into ${schema}.queue_receipt (instance, entity_no, tenant)
    select distinct d.instance, d.entity_no, d.tenant
      from removed d
     cross join lateral (select i.removed_at from ${schema}.queue_instance i where i.no = d.instance limit 1) i
     where i.removed_at is null and exists (select from ${schema}.event v where v.entity_no = d.entity_no offset 0)
    on conflict do nothing;
    return null;
end
$$;

-- Returns the streams from which a window may have removed events of an entity.
create or replace function ${schema}.expired_streams(p_entity_no bigint, p_type text) returns integer[]
language plpgsql stable as $$
declare
    v_streams integer[] := array(select x.stream from ${schema}.expired_type x
                                  where x.entity_type = p_type and x.last_entity >= p_entity_no);
begin
    if v_streams = '{}' then
        return v_streams;
    end if;
    if (select count(*) from ${schema}.event v where v.entity_no = p_entity_no)
       < (select e.version from ${schema}.entity e where e.no = p_entity_no) then
        return v_streams;
    end if;
    return '{}';
end
$$;

-- The streams that an entity's events were appended to. If pruning has removed some of the events, this includes each pruned stream
-- that carries the entity's type, or that has a child with a gate for the entity.
-- Also counts the streams of expired events, and the gates below a stream that includes the pruned one.
create or replace function ${schema}.reached_streams(p_entity_no bigint, p_type text) returns integer[]
language plpgsql stable as $$
begin
    return array(
        select pg_catalog.unnest(v.streams) from ${schema}.event v where v.entity_no = p_entity_no
        union
        select pg_catalog.unnest(${schema}.expired_streams(p_entity_no, p_type))
        union
        select s.no
          from ${schema}.pruned p
          join ${schema}.stream s on p.stream = any (s.no || s.included)
         where not exists (select from ${schema}.event v where v.entity_no = p_entity_no and v.version = 1)
           and (p_type = any (s.entity_types)
                or exists (select from ${schema}.attachment a
                            cross join lateral (select from ${schema}.gate g
                                                 where g.attachment = a.no and g.entity_no = p_entity_no limit 1) g
                            where a.stream = s.no)));
end
$$;

-- Returns whether a payload is empty, or has no value other than the id and the tenant, each at most once. A further member may equal
-- the id by chance, such as an age. Each value may be wrapped in an object, as a value class writes it.
-- A map's keys can be data, such as e-mail addresses, so each name must have the form of a property's.
create or replace function ${schema}.holds_only_id(p_payload jsonb, p_tenant text, p_id text) returns boolean language sql immutable as $$
    with recursive node (depth, name, value) as (
        select 0, null::text, p_payload
        union all
        select n.depth + 1, m.key, m.value
          from node n, pg_catalog.jsonb_each(case when pg_catalog.jsonb_typeof(n.value) = 'object' and n.depth < 2 then n.value end) m
    )
    select p_payload in ('null', '{}')
           or pg_catalog.bool_and(n.depth = 0 or n.name ~ '^[A-Za-z_-]{1,63}[0-9]?$')
              and coalesce(pg_catalog.array_agg(case when pg_catalog.jsonb_typeof(n.value) in ('string', 'number') then n.value #>> '{}' end)
                               filter (where pg_catalog.jsonb_typeof(n.value) <> 'object' or n.value = '{}' or n.depth = 2)
                           in (array[p_id], array[p_id, p_tenant], array[p_tenant, p_id]), false)
      from node n
$$;

-- Removes an entity from every rollup, as the delivery of its tombstone would; the child may be paused, delayed or detached.
-- Follows the protocol of replace-members.sql and add-to-parts.sql, so a concurrent delivery fails with 23505 and is retried.
-- Waits for no lock: a locked member belongs to a running delivery, which the tombstone follows.
create or replace function ${schema}.erase_from_rollups(p_tenant text, p_type text, p_id text, p_version bigint) returns void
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

-- Erases a prefix of the given entities, at least one. For each, under its lock: turns its events into tombstones, appends one more to
-- every stream that it reached, and clears its state. Leaves an entity alone that has no events since its last erasure.
-- p_events: the batch ends once it has rewritten that many events · p_channels: the wake channel of each lane
-- Returns the length of the prefix, and how many of those entities exist.
-- MUST wait for the first entity's lock only: a second wait could deadlock with a transaction of the application, and abort it.
-- Records the event types, and repeats an erasure whose row lacks nodes_checked. The required version keeps out every node that would
-- drop tombstones.
-- A deletion that passes holds_only_id keeps its type, payload and revision. Its header fanout-erased is 'kept'.
-- Any other deletion with a payload becomes a tombstone that has its former type in the header local-fanout-deletion.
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
    v_last    ${schema}.erasure;
    v_types   jsonb := '[]';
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

            select r.* into v_last from ${schema}.erasure r where r.entity_no = v_no;
            v_before := coalesce(v_last.version, 0);
            if v_before < v_entity.version or not v_last.nodes_checked then
                select v_types || coalesce(pg_catalog.jsonb_agg(pg_catalog.jsonb_build_array(v_entity.type, t.type)), '[]') into v_types
                  from (select distinct v.type from ${schema}.event v where v.entity_no = v_no and v.version > v_before) t
                 where not exists (select from ${schema}.erased_type k where k.entity_type = v_entity.type and k.event_type = t.type);
                update ${schema}.event v
                   set deleted = true, key = null, span = null, (type, payload, headers, size) = (
                       select coalesce(k.type, v_entity.type || '.deleted'), coalesce(k.payload, 'null'), coalesce(k.headers, t.headers),
                              pg_catalog.octet_length(coalesce(k.payload::text || k.headers::text, 'null' || t.headers::text))
                         from (select c_headers::jsonb || case when v.deleted and v.payload <> 'null'
                                                               then pg_catalog.jsonb_build_object('local-fanout-deletion', v.type)
                                                               else '{}' end as headers) t
                         left join (select v.type, v.payload, pg_catalog.jsonb_strip_nulls(pg_catalog.jsonb_build_object(
                                               'fanout-erased', 'kept',
                                               'fanout-revision', substring(v.headers ->> 'fanout-revision', '^[0-9]{1,9}$'),
                                               'fanout-revision-of', case v.headers ->> 'fanout-revision-of' when v.type then v.type end)) as headers
                                     -- CASE spares the function the large payloads of other events.
                                     where case when v.deleted and (v.type <> v_entity.type || '.deleted' or v.payload <> 'null')
                                                then ${schema}.holds_only_id(v.payload, v_entity.tenant, v_entity.id) end) k on true)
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

-- Overwrites the stored failure causes that may quote erased events, and releases the entities that such events have parked.
-- Idempotent. It runs after each erasure and then periodically, because a delivery that read an event before the erasure can store
-- its failure afterwards. p_grace is the longest time that this can take for a child; a claimed queue item has no such limit.
-- Changes at most p_limit rows in each table that names entities, and returns how many it changed there.
-- Waits only for queues and their instances, in the order of lock-instance.sql. The next run takes the other locked rows.
create or replace function ${schema}.clear_erased_causes(p_grace interval, p_limit integer) returns bigint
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

    -- The event is now a tombstone, which the handler MUST get although the event had used up its attempts.
    update ${schema}.parked_entity p set summary = null, event_attempts = 0
     where p.ctid = any (array(
           select b.ctid from ${schema}.parked_entity b
            cross join lateral (select r.version from ${schema}.erasure r where r.entity_no = b.entity_no limit 1) r
            where b.event_version < r.version
              and (b.summary is not null
                   or b.event_attempts > 0 and b.attachment in (select a.no from ${schema}.attachment a where a.max_attempts > 0))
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

-- Overwrites the stored failure causes that may quote erased events of p_entities, and releases those that such events have parked.
-- Idempotent. It runs after each erasure and then periodically, because a delivery that read an event before the erasure can store
-- its failure afterwards. p_grace is the longest time that this can take. p_sweep is true if p_entities omits no entity that needs it.
-- Changes at most p_limit rows in each table that names entities, and returns how many it changed there.
-- Waits only for queues and their instances, in the order of lock-instance.sql. The next run takes the other locked rows.
create or replace function ${schema}.clear_entity_causes(p_entities bigint[], p_sweep boolean, p_grace interval, p_limit integer) returns bigint
language plpgsql set jit = off as $$
declare
    c_erased constant text := 'erased';
    v_counter   ${schema}.erasure_counter;
    v_instances bigint[];
    v_entities  bigint[];
    v_children  integer[];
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
              from pg_catalog.unnest(p_entities) n (entity_no)
             cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
             cross join lateral (select o.* from ${schema}.queue_block o where o.entity_no = r.entity_no and o.tenant = r.tenant offset 0) b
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

    -- The primary key begins with the attachment, so an entity takes one probe for each attachment that has parked any.
    with recursive child (no) as (
        select min(p.attachment) from ${schema}.parked_entity p
        union all
        select (select min(p.attachment) from ${schema}.parked_entity p where p.attachment > c.no) from child c where c.no is not null
    )
    select pg_catalog.array_agg(c.no) into v_children from child c where c.no is not null;

    -- Counting the request keeps a redelivery that is running from clearing it. A pending discard stays: the rest follows it.
    update ${schema}.parked_entity p
       set cause = c_erased, wish = coalesce(p.wish, 'REQUEUE'), wish_up_to = coalesce(p.wish_up_to, p.version),
           asks = p.asks + 1, asked_at = coalesce(p.asked_at, pg_catalog.clock_timestamp())
     where p.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
            cross join pg_catalog.unnest(v_children) c (no)
            cross join lateral (select b.ctid from ${schema}.parked_entity b
                                 where b.attachment = c.no and b.entity_no = r.entity_no
                                   and b.cause <> c_erased and b.version < r.version and b.last_tried_at < r.erased_at + p_grace
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- The event is now a tombstone, which the handler MUST get although the event had used up its attempts.
    update ${schema}.parked_entity p set summary = null, event_attempts = 0
     where p.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
            cross join pg_catalog.unnest(v_children) c (no)
            cross join lateral (select b.ctid from ${schema}.parked_entity b
                                 where b.attachment = c.no and b.entity_no = r.entity_no
                                   and b.event_version < r.version
                                   and (b.summary is not null
                                        or b.event_attempts > 0 and b.attachment in (select a.no from ${schema}.attachment a where a.max_attempts > 0))
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    update ${schema}.queue_held h set cause = c_erased
     where h.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from ${schema}.erasure o where o.entity_no = n.entity_no limit 1) r
            cross join lateral (select b.ctid from ${schema}.queue_held b
                                 where b.entity_no = r.entity_no and b.tenant = r.tenant
                                   and b.cause <> c_erased and b.version < r.version
                                   for no key update skip locked) k
            limit p_limit));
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
        -- MUST NOT advance for a single entity: sweep-erased-timers.sql would then pass over the other erasures.
        update ${schema}.erasure_counter c set cleared_at = pg_catalog.now()
         where p_sweep and c.ctid = (select b.ctid from ${schema}.erasure_counter b for no key update skip locked);
    end if;
    return v_changed;
end
$$;

-- Keeps the cause of an erased event's item from being stored. A consumer can hold its claim for longer than nodes sweep.
create or replace function ${schema}.erase_item_cause() returns trigger
language plpgsql set enable_seqscan = off set jit = off as $$
begin
    if exists (select from ${schema}.erasure r where r.entity_no = new.entity_no and r.version > new.version) then
        new.cause := 'erased';
    end if;
    return new;
end
$$;

-- Removes the causes of an erased entity's outcomes. The erasure has locked the events, so record-outcomes.sql adds none meanwhile.
create or replace function ${schema}.erase_outcome_causes() returns trigger language plpgsql as $$
begin
    update ${schema}.event_outcome o set cause = null where o.entity_no = new.entity_no and o.cause is not null;
    return null;
end
$$;

-- Removes an erased entity's findings, and the failure causes that may quote it. As a trigger it also works for nodes of earlier
-- releases. It skips the rows that an audit is writing, so the two cannot deadlock; that audit checks them again within seconds.
create or replace function ${schema}.erase_audit_findings() returns trigger
language plpgsql volatile as $$
begin
    delete from ${schema}.audit_finding d
     where d.ctid = any (array(
           select f.ctid from ${schema}.entity e
             join ${schema}.audit_finding f on f.entity_id = e.id and f.entity_type = e.type and f.tenant = e.tenant
            where e.no = new.entity_no
              for update of f skip locked));
    update ${schema}.audit_run r
       set error = case when r.error is not null then '(erased)' end,
           repair_refusal = case when r.repair_refusal like 'an entry %' then '(erased)' else r.repair_refusal end
     where r.name in (select k.name from ${schema}.audit_run k
                       where k.error <> '(erased)' or k.repair_refusal like 'an entry %' for no key update skip locked);
    return null;
end
$$;

-- MUST skip locked timers: the erasure holds the entity's lock, for which their transaction may wait. Such a timer can no longer
-- fire, and sweep-erased-timers.sql deletes it.
-- The concatenation keeps the planner from scanning all timers of the tenant through the primary key.
create or replace function ${schema}.erase_timers() returns trigger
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
