-- fanout: a batch writes its events in the caller's order. No signature, result or privilege changes, and the locks are taken in the
-- same order as before, so earlier releases keep calling the function.

-- Appends to many entities in one call: all of it or, at the first refusal, none of it (the block is rolled back to its start).
-- Groups are parallel arrays, one element per append. Events and routes are flat arrays, sorted by their group (1-based).
-- MUST lock entities in one fixed order (tenant, type, id by bytes), so that two batches cannot deadlock. A set-based form would lock
-- the entities that exist before those that it creates, which is not one order.
-- MUST hold an entity's lock before it draws an event's seq or outbox id, so that both follow the entity's versions.
-- The loops MUST NOT slice an array or pass a whole one to a statement. Either can copy it, which makes a large batch quadratic.
-- Returns one row per group in the order of locking, as append() would. A refused group's row is the last, and voids the others.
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
