-- Appending events, and waking the relay.
--
-- These functions run in the application's transaction. A SET clause applies for the duration of the call only, so the application's
-- settings stay as they are. Without it, a session that planned a statement while the table was empty keeps a sequential scan until the
-- next ANALYZE.
--
-- The executor sets up every operator of an expression for each statement, and PL/pgSQL sets up each expression that it reaches once per
-- transaction. A short transaction spends more on that than on evaluating them, so these functions reach few and small expressions.

-- Draws the next outbox id of a lane; null, which the outbox refuses, for a lane that there is not.
-- MUST stay one expression of SQL, with neither STRICT nor SET: so the planner puts it in the caller's place, and there is no call.
-- The planner folds the array into one constant. Also checks the sequences, because a child stream writes outbox rows without events.
create or replace function ${schema}.outbox_id(p_lane integer) returns bigint
language sql volatile as $$
    select case when ${schema}.may_plan_draw() then pg_catalog.nextval((array[
        '${schema}.outbox_lane_0', '${schema}.outbox_lane_1', '${schema}.outbox_lane_2', '${schema}.outbox_lane_3',
        '${schema}.outbox_lane_4', '${schema}.outbox_lane_5', '${schema}.outbox_lane_6', '${schema}.outbox_lane_7'
    ]::pg_catalog.regclass[])[p_lane + 1]) end
$$;

-- Wakes the relay with the commit, unless it is awake; null key: not at all. Says whether a notification goes out.
-- The lock taken means asleep, so notify; refused means awake, so nothing.
-- MUST be called after the outbox row is there: the refused try proves "awake" only to a transaction that already has its id,
-- because the relay falls asleep by waiting for every transaction that had one when it let go of the lock.
-- MUST let go of the lock where it was taken, before the notify: held to the end of a long transaction it would keep the relay from
-- taking it, and an error between the two would leave it with the session.
-- MUST stay one expression of SQL, with neither STRICT nor SET: so the planner puts it in the caller's place, and there is no call.
-- The payload is the transaction id. The relay ignores the notification of a transaction that ended before its last poll.
create or replace function ${schema}.wake(p_key bigint, p_channel text, p_always boolean) returns boolean
language sql volatile as $$
    select case
        when p_key is null then false
        when p_always then pg_catalog.pg_notify(p_channel, pg_catalog.pg_current_xact_id()::text) is not null
        when pg_catalog.pg_try_advisory_lock_shared(p_key) then
            case when pg_catalog.pg_advisory_unlock_shared(p_key)
                then pg_catalog.pg_notify(p_channel, pg_catalog.pg_current_xact_id()::text) is not null end
        else false
    end
$$;

-- Returns the key of a lane's wake lock. MUST equal ChannelNames.wakeLockKey, or events wait for the relay's next poll.
create or replace function ${schema}.wake_key(p_lane integer) returns bigint
language sql stable as $$
    select ('x' || pg_catalog.encode(pg_catalog.sha256(
                pg_catalog.convert_to(pg_catalog.current_database()::text, 'UTF8') || pg_catalog.decode('00', 'hex')
                || pg_catalog.convert_to(pg_catalog.btrim('${schema}', '"'), 'UTF8') || pg_catalog.decode('00', 'hex')
                || pg_catalog.convert_to('lane/' || p_lane::text, 'UTF8')), 'hex'))::bit(64)::bigint
$$;

-- Returns the wake keys of all lanes. IMMUTABLE, so that a plan holds them as a constant. They depend on the database's name, but a plan
-- ends with its session, and a database with sessions cannot be renamed. MUST NOT be used in an index or a generated column, which would
-- keep the keys across a rename.
create or replace function ${schema}.wake_keys() returns bigint[]
language sql immutable as $$
    select array(select ${schema}.wake_key(l.lane) from pg_catalog.generate_series(0, 7) l (lane) order by l.lane)
$$;

-- Calls wake() for a lane, under the same rules. The channel MUST equal ChannelNames.appended.
create or replace function ${schema}.wake_lane(p_lane integer) returns boolean
language sql volatile as $$
    select ${schema}.wake(
        (${schema}.wake_keys())[p_lane + 1],
        'fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex((${schema}.wake_keys())[p_lane + 1]), 16, '0'), false)
$$;

-- Appends the events of one entity: entity row, events, outbox rows, wake, in one call inside the caller's transaction.
--
-- Order MUST be: entity's lock (which gives the transaction its id), event, outbox id, wake. It makes outbox id order equal
-- version order per entity, and it is what the relay's and the wake's proofs rest on. Statements of a function run in order
-- and, under READ COMMITTED, each with a fresh snapshot; CTEs of one statement promise neither.
-- Refusals are values, never errors: the caller's transaction stays usable, and nothing has been written.
--
-- Spare with expressions: each one outside a statement is set up again in every transaction (some 1.5 us; a first version
-- full of them was slower than three round trips). For the same reason the first event travels as scalars, further ones as
-- arrays that are usually null, the function sets no search_path (every name in it is qualified), and what it returns has a
-- named type, called in a SELECT list and not in FROM: OUT parameters there cost a tenth of the append.
create or replace function ${schema}.append(
    p_tenant text, p_type text, p_id text,
    p_expecting bigint,               -- version before the first event; 0: must not exist yet; null: any
    p_source_version bigint,          -- the application's own version, which only grows; null: none
    p_state text,                     -- JSON; null: keep what is there (a tombstone clears it)
    p_deleted boolean,                -- the last event is a tombstone
    p_clears boolean,                 -- one of the events is
    p_key text,                       -- idempotency key; null: none
    p_event_id uuid, p_event_type text, p_payload text, p_headers text, p_tombstone boolean,
    p_lanes integer[], p_streams integer[], p_partitions integer[],   -- the routes; empty: history only
    p_wake_keys bigint[], p_wake_channels text[], p_wake_always boolean, -- one for each lane to wake; null: none
    p_count integer,                  -- events in all; the arrays hold those after the first, null when there are none
    p_more_ids uuid[], p_more_types text[], p_more_payloads text[], p_more_headers text[], p_more_tombstones boolean[])
returns ${schema}.appended
language plpgsql volatile set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
#variable_conflict use_column
declare
    r        ${schema}.appended;
    v_seq    bigint;
    v_span   integer;
    v_locked boolean;
begin
    -- 1. The entity. A pass that neither writes nor refuses met a change between two of its statements, and looks again.
    loop
        if p_key is not null then
            select e.no into r.entity_no from ${schema}.entity e
             where e.tenant = p_tenant and e.type = p_type and e.id = p_id
               for no key update;
            v_locked := found;
            if v_locked then
                -- MUST be a statement of its own, after the lock: its snapshot shows what the lock's last holder committed.
                select 'repeated', v.version, v.span into r.status, r.first_version, v_span from ${schema}.event v
                 where v.entity_no = r.entity_no and v.key = p_key;
                if found then
                    select pg_catalog.array_agg(v.id order by v.version) into r.event_ids from ${schema}.event v
                     where v.entity_no = r.entity_no
                       and v.version between r.first_version and r.first_version + v_span - 1;
                    return r;
                end if;
            end if;
        end if;

        -- With a key only under the lock: an update that hits an entity created since then would skip the look at the key.
        if p_expecting is distinct from 0 and (p_key is null or v_locked) then
            update ${schema}.entity e
               set version = e.version + p_count,
                   source_version = coalesce(p_source_version, e.source_version),
                   deleted = p_deleted,
                   state = coalesce(p_state::jsonb, case when not p_clears then e.state end)
             where e.tenant = p_tenant and e.type = p_type and e.id = p_id
               and (p_expecting is null or e.version = p_expecting)
               and (p_source_version is null or e.source_version is null or e.source_version < p_source_version)
            returning 'appended', e.no, e.version - p_count + 1 into r.status, r.entity_no, r.first_version;
            exit when found;
        end if;

        if coalesce(p_expecting, 0) = 0 then
            insert into ${schema}.entity (version, source_version, deleted, tenant, type, id, state)
            values (p_count, p_source_version, p_deleted, p_tenant, p_type, p_id, p_state::jsonb)
            on conflict (tenant, type, id) do nothing
            returning 'appended', no, 1 into r.status, r.entity_no, r.first_version;
            exit when found;
        end if;

        -- The actual version, read by a later statement than the one that missed; refused only if it explains the miss.
        select e.no, e.version, e.source_version into r.entity_no, r.first_version, r.stored_source_version
          from ${schema}.entity e
         where e.tenant = p_tenant and e.type = p_type and e.id = p_id;
        r.first_version := coalesce(r.first_version, 0);
        -- With a key only under the lock, so that a repeat that raced with its first is answered as a repeat.
        if p_key is null or v_locked or r.first_version = 0 then
            if p_expecting <> r.first_version then
                r.status := 'conflict';
                return r;
            elsif p_source_version <= r.stored_source_version then
                r.status := 'regressed';
                return r;
            end if;
        end if;
    end loop;

    -- 2. and 3. Each event, then its outbox rows. MUST be in version order: the ids are drawn as the rows are inserted.
    insert into ${schema}.event (entity_no, version, id, size, span, deleted, type, streams, key, payload, headers)
    values (r.entity_no, r.first_version, p_event_id, pg_catalog.octet_length(p_payload) + coalesce(pg_catalog.octet_length(p_headers), 0),
            case when p_key is not null then p_count end,
            p_tombstone, p_event_type, p_streams, p_key, p_payload::jsonb, p_headers::jsonb)
    returning seq into v_seq;

    if p_count = 1 and p_streams[1] is not null and p_streams[2] is null then
        -- One event on one route, the usual append: a loop around it or an unnest cost as much again as the insert.
        insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
        values (${schema}.outbox_id(p_lanes[1]), v_seq, p_lanes[1], p_streams[1], p_partitions[1]);
    else
        for i in 1 .. p_count loop
            if i > 1 then
                insert into ${schema}.event (entity_no, version, id, size, deleted, type, streams, payload, headers)
                values (r.entity_no, r.first_version + i - 1, p_more_ids[i - 1],
                        pg_catalog.octet_length(p_more_payloads[i - 1])
                            + coalesce(pg_catalog.octet_length(p_more_headers[i - 1]), 0), p_more_tombstones[i - 1], p_more_types[i - 1],
                        p_streams, p_more_payloads[i - 1]::jsonb, p_more_headers[i - 1]::jsonb)
                returning seq into v_seq;
            end if;
            for n in 1 .. pg_catalog.cardinality(p_streams) loop
                insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
                values (${schema}.outbox_id(p_lanes[n]), v_seq, p_lanes[n], p_streams[n], p_partitions[n]);
            end loop;
        end loop;
    end if;

    -- 4. MUST come last, see wake.
    for n in 1 .. coalesce(pg_catalog.cardinality(p_wake_keys), 0) loop
        perform ${schema}.wake(p_wake_keys[n], p_wake_channels[n], p_wake_always);
    end loop;
    return r;
end
$$;

-- Appends to many entities in one call: all of it or, at the first refusal, none of it (the block is rolled back to its start).
-- Groups are parallel arrays, one element per append. Events and routes are flat arrays, sorted by their group (1-based).
-- MUST lock entities in one fixed order (tenant, type, id by bytes), so that two batches cannot deadlock. A set-based form would lock
-- the entities that exist before those that it creates, which is not one order.
-- MUST hold an entity's lock before it draws an event's seq or outbox id, so that both follow the entity's versions.
-- The loops MUST NOT slice an array or pass a whole one to a statement. Either can copy it, which makes a large batch quadratic.
-- Returns one row per group in the order of locking, as append() would. A refused group's row is the last, and voids the others.
-- Nested loops are off, because a generic plan assumes short arrays and would join those of a large batch that way.
create or replace function ${schema}.append_batch(
    p_tenants text[], p_types text[], p_ids text[], p_expecting bigint[], p_source_versions bigint[], p_states text[], p_keys text[],
    p_event_groups integer[], p_event_ids uuid[], p_event_types text[], p_payloads text[], p_headers text[], p_tombstones boolean[],
    p_route_groups integer[], p_lanes integer[], p_streams integer[], p_partitions integer[],
    p_wake_keys bigint[], p_wake_channels text[], p_wake_always boolean)
returns table (nth integer, status text, entity_no bigint, first_version bigint, stored_source_version bigint, event_ids uuid[])
language plpgsql volatile set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
#variable_conflict use_column
declare
    g             record;
    -- By group:
    v_last_events integer[] := '[0:0]={0}';
    v_clears      boolean[];
    v_entities    bigint[] := pg_catalog.array_fill(null::bigint, array[pg_catalog.cardinality(p_ids)]); -- null: writes nothing
    v_versions    bigint[] := v_entities; -- of its first event
    -- Of the current group:
    v_count       integer;
    v_deleted     boolean;
    v_keeps_state boolean;
    v_locked      boolean;
    v_no          bigint;
    v_version     bigint;
    v_span        integer;
    v_key         text;
    v_streams     integer[];
    v_first_route integer;
    v_next_route  integer := 1;
    -- Of the current outbox row:
    v_seq         bigint;
    v_lane        integer;
    v_stream      integer;
    v_partition   integer;
begin
    for i in 1 .. pg_catalog.cardinality(p_event_groups) loop
        v_last_events[p_event_groups[i]] := i;
        if p_tombstones[i] then
            v_clears[p_event_groups[i]] := true;
        end if;
    end loop;

    -- 1. Lock, check and update the entities in sorted order, by the rules of step 1 in append().
    for g in
        select s.nth::integer as nth, s.tenant, s.type, s.id, s.expecting, s.source_version, s.state, s.key,
               pg_catalog.min(s.nth::integer) over (
                   partition by s.tenant collate "C", s.type collate "C", s.id collate "C", s.key collate "C") as first_with_key
          from unnest(p_tenants, p_types, p_ids, p_expecting, p_source_versions, p_states, p_keys)
               with ordinality s (tenant, type, id, expecting, source_version, state, key, nth)
         order by s.tenant collate "C", s.type collate "C", s.id collate "C", s.nth
    loop
        nth := g.nth;
        status := 'appended';
        stored_source_version := null;
        event_ids := null;
        v_count := v_last_events[nth] - v_last_events[nth - 1];
        v_deleted := p_tombstones[v_last_events[nth]];
        v_keeps_state := v_clears[nth] is null;

        -- A pass that neither writes nor refuses met a change between two of its statements, and is repeated.
        loop
            if g.key is not null then
                -- An earlier group with this key has not written its events yet.
                if v_entities[g.first_with_key] is not null then
                    status := 'repeated';
                    v_no := v_entities[g.first_with_key];
                    v_version := v_versions[g.first_with_key];
                    for i in v_last_events[g.first_with_key - 1] + 1 .. v_last_events[g.first_with_key] loop
                        event_ids := pg_catalog.array_append(event_ids, p_event_ids[i]);
                    end loop;
                    exit;
                end if;
                select e.no into v_no from ${schema}.entity e
                 where e.tenant = g.tenant and e.type = g.type and e.id = g.id
                   for no key update;
                v_locked := found;
                if v_locked then
                    -- MUST be a statement of its own, after the lock: its snapshot shows what the lock's last holder committed.
                    select v.version, v.span into v_version, v_span from ${schema}.event v where v.entity_no = v_no and v.key = g.key;
                    if found then
                        status := 'repeated';
                        select pg_catalog.array_agg(v.id order by v.version) into event_ids from ${schema}.event v
                         where v.entity_no = v_no and v.version between v_version and v_version + v_span - 1;
                        exit;
                    end if;
                end if;
            end if;

            -- With a key only under the lock: an update of an entity that was created since would skip the check of the key.
            if g.expecting is distinct from 0 and (g.key is null or v_locked) then
                update ${schema}.entity e
                   set version = e.version + v_count,
                       source_version = coalesce(g.source_version, e.source_version),
                       deleted = v_deleted,
                       state = coalesce(g.state::jsonb, case when v_keeps_state then e.state end)
                 where e.tenant = g.tenant and e.type = g.type and e.id = g.id
                   and (g.expecting is null or e.version = g.expecting)
                   and (g.source_version is null or e.source_version is null or e.source_version < g.source_version)
                returning e.no, e.version - v_count + 1 into v_no, v_version;
                exit when found;
            end if;

            if coalesce(g.expecting, 0) = 0 then
                insert into ${schema}.entity (version, source_version, deleted, tenant, type, id, state)
                values (v_count, g.source_version, v_deleted, g.tenant, g.type, g.id, g.state::jsonb)
                on conflict (tenant, type, id) do nothing
                returning no, 1 into v_no, v_version;
                exit when found;
            end if;

            -- Refuses only if the row explains the miss. With a key only under the lock, so that a racing repeat counts as a repeat.
            select e.no, e.version, e.source_version into entity_no, first_version, stored_source_version from ${schema}.entity e
             where e.tenant = g.tenant and e.type = g.type and e.id = g.id;
            first_version := coalesce(first_version, 0);
            if (g.key is null or v_locked or first_version = 0)
                and (g.expecting <> first_version or g.source_version <= stored_source_version) then
                status := case when g.expecting <> first_version then 'conflict' else 'regressed' end;
                raise exception using errcode = 'FO001';
            end if;
        end loop;

        if status = 'appended' then
            v_entities[nth] := v_no;
            v_versions[nth] := v_version;
        end if;
        entity_no := v_no;
        first_version := v_version;
        return next;
    end loop;

    -- 2. Write each event and then its outbox rows, in the caller's order.
    nth := 0;
    for g in
        select * from unnest(p_event_groups, p_event_ids, p_event_types, p_payloads, p_headers, p_tombstones)
                      with ordinality e (nth, id, type, payload, headers, tombstone, at)
         order by e.at
    loop
        if g.nth = nth then
            v_version := v_version + 1;
            v_key := null;
        else
            nth := g.nth;
            v_no := v_entities[nth];
            v_version := v_versions[nth];
            v_key := p_keys[nth];
            v_count := v_last_events[nth] - v_last_events[nth - 1];
            v_streams := '{}';
            v_first_route := v_next_route;
            while p_route_groups[v_next_route] = nth loop
                v_streams := pg_catalog.array_append(v_streams, p_streams[v_next_route]);
                v_next_route := v_next_route + 1;
            end loop;
        end if;
        continue when v_no is null;

        insert into ${schema}.event (entity_no, version, id, size, span, deleted, type, streams, key, payload, headers)
        values (v_no, v_version, g.id, pg_catalog.octet_length(g.payload) + coalesce(pg_catalog.octet_length(g.headers), 0),
                case when v_key is not null then v_count end, g.tombstone, g.type, v_streams, v_key, g.payload::jsonb, g.headers::jsonb)
        returning seq into v_seq;
        for n in v_first_route .. v_next_route - 1 loop
            v_lane := p_lanes[n];
            v_stream := p_streams[n];
            v_partition := p_partitions[n];
            insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
            values (${schema}.outbox_id(v_lane), v_seq, v_lane, v_stream, v_partition);
        end loop;
    end loop;

    -- 3. MUST follow every outbox row of the batch.
    for n in 1 .. coalesce(pg_catalog.cardinality(p_wake_keys), 0) loop
        perform ${schema}.wake(p_wake_keys[n], p_wake_channels[n], p_wake_always);
    end loop;
exception
    when sqlstate 'FO001' then
        -- Rows already handed to RETURN NEXT stay in the result: the reader takes the last row's status first.
        return next;
end
$$;

-- Gives an entity its next version if it has the expected one, and locks it. Returns no row otherwise.
create or replace function ${schema}.advance_entity(
    p_deleted boolean, p_source_version bigint, p_state jsonb, p_clears boolean,
    p_tenant text, p_type text, p_id text, p_expecting bigint, p_above_source_version bigint)
returns table (no bigint, version bigint, deleted boolean)
language plpgsql volatile rows 1
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    return query
    update ${schema}.entity e
       set version = e.version + 1,
           deleted = p_deleted,
           source_version = coalesce(p_source_version, e.source_version),
           state = coalesce(p_state, case when not p_clears then e.state end)
     where e.tenant = p_tenant and e.type = p_type and e.id = p_id and e.version = p_expecting
       and (e.source_version >= p_above_source_version) is not true
    returning e.no, e.version, e.deleted;
end
$$;

-- Returns an entity's row, if it exists.
create or replace function ${schema}.find_entity(p_tenant text, p_type text, p_id text) returns setof ${schema}.entity
language plpgsql stable rows 1
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    return query select e.* from ${schema}.entity e where e.tenant = p_tenant and e.type = p_type and e.id = p_id;
end
$$;

-- Returns the streams that an event was appended to, if the event exists.
create or replace function ${schema}.find_streams(p_entity_no bigint, p_version bigint) returns table (streams integer[])
language plpgsql stable rows 1
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    return query select v.streams from ${schema}.event v where v.entity_no = p_entity_no and v.version = p_version;
end
$$;
