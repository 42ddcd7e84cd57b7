-- fanout: less server time per append. No signature, result or privilege changes.
--
-- The executor sets up every operator of an expression for each statement, and PL/pgSQL sets up each expression that it reaches once per
-- transaction. A short transaction spends more on that than on evaluating them, so these functions reach few and small expressions.

-- outbox_id() as in V1, whose rules still apply. The planner folds the array into one constant.
create or replace function ${schema}.outbox_id(p_lane integer) returns bigint
language sql volatile as $$
    select pg_catalog.nextval((array[
        '${schema}.outbox_lane_0', '${schema}.outbox_lane_1', '${schema}.outbox_lane_2', '${schema}.outbox_lane_3',
        '${schema}.outbox_lane_4', '${schema}.outbox_lane_5', '${schema}.outbox_lane_6', '${schema}.outbox_lane_7'
    ]::pg_catalog.regclass[])[p_lane + 1])
$$;

-- Returns the wake keys of all lanes. IMMUTABLE, so that a plan holds them as a constant. They depend on the database's name, but a plan
-- ends with its session, and a database with sessions cannot be renamed. MUST NOT be used in an index or a generated column, which would
-- keep the keys across a rename.
create function ${schema}.wake_keys() returns bigint[]
language sql immutable as $$
    select array(select ${schema}.wake_key(l.lane) from pg_catalog.generate_series(0, 7) l (lane) order by l.lane)
$$;

-- Calls wake() for a lane, under the same rules. The channel MUST equal ChannelNames.appended.
create function ${schema}.wake_lane(p_lane integer) returns boolean
language sql volatile as $$
    select ${schema}.wake(
        (${schema}.wake_keys())[p_lane + 1],
        'fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex((${schema}.wake_keys())[p_lane + 1]), 16, '0'), false)
$$;

-- emit() as in V12. It skips the checks that the arguments cannot fail, and writes a plain event on one stream in one statement.
--
-- Runs with the caller's privileges. Locks: the entity's row, until the transaction ends. Reads the small table stream on each call.
-- Text that is compared or passed to append() MUST name its collation. It would otherwise have that of the caller's column, and append()
-- would miss the entity's index or, with a case-insensitive collation, update another entity.
create or replace function ${schema}.emit(
    entity_type      text,
    entity_id        text,
    event_type       text    default null,
    payload          jsonb   default null,
    tenant           text    default 'default',
    headers          jsonb   default null,
    expected_version bigint  default null,
    source_version   bigint  default null,
    idempotency_key  text    default null,
    state            jsonb   default null,
    deleted          boolean default false,
    streams          text[]  default null,
    history_only     boolean default false,
    payload_bytes    integer default null,
    wake             boolean default true)
returns bigint
language plpgsql volatile
set jit = off set plan_cache_mode = force_generic_plan as $$
#variable_conflict use_column
declare
    v_joined     text collate pg_catalog."C" := tenant || entity_type || entity_id || event_type;
    v_payload    text collate pg_catalog."default" := coalesce(payload, 'null')::text;
    v_event_type text collate pg_catalog."default";
    v_checked    text;
    v_names      text[] collate pg_catalog."default";
    v_stream     ${schema}.stream;
    v_count      integer := 0;
    v_lane       integer;
    v_partition  integer;
    v_lanes      integer[];
    v_streams    integer[];
    v_partitions integer[];
    v_version    bigint;
    v_notified   boolean;
    v_result     ${schema}.appended;
begin
    -- Printable ASCII names that together fit the shortest limit are valid.
    if (pg_catalog.octet_length(v_joined) <= 127 and v_joined !~ '[^ -~]'
        and '' collate pg_catalog."C" <> all (array[tenant, entity_type, entity_id, event_type])) is not true then
        v_checked := ${schema}.checked_text('tenant', tenant, 127, true);
        v_checked := ${schema}.checked_text('entity type', entity_type, 127, true);
        v_checked := ${schema}.checked_text('entity id', entity_id, 512, false);
        v_event_type := ${schema}.checked_text(
            'event type', coalesce(event_type, case when deleted then entity_type || '.deleted' end), 127, true);
    end if;

    -- Documents of at most 1,000 bytes are within every default limit, see checked_json.
    if expected_version < 0 or payload_bytes is not null or idempotency_key is not null or headers is not null
       or pg_catalog.octet_length(pg_catalog.convert_to(v_payload, 'UTF8')) > 1000 then
        if expected_version < 0 then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('invalid expected_version %s', expected_version),
                hint = 'Versions start at 0, which means that the entity does not exist.';
        end if;
        -- A larger document could hold a string that Jackson refuses to read.
        if payload_bytes not between 1 and 20000000 then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('invalid payload_bytes %s', payload_bytes), hint = 'Use 1 to 20000000.';
        end if;
        if idempotency_key is not null then
            v_checked := ${schema}.checked_text('idempotency key', idempotency_key, 200, false);
        end if;
        headers := nullif(headers, '{}');
        v_checked := ${schema}.checked_json(
            'payload', coalesce(payload, 'null'), coalesce(${schema}.checked_header_bytes(headers), 0), coalesce(payload_bytes, 1048576));
    end if;
    if state is not null then
        v_checked := ${schema}.checked_json('state', state, 0, coalesce(payload_bytes, 1048576));
    end if;

    -- The fast path, for an append that cannot conflict. MUST write the same rows as append(), which EmitEquivalenceTest checks.
    if coalesce(expected_version, source_version) is null and idempotency_key is null and streams is null
       and (deleted or history_only) is not true then
        for v_stream in select s.* from ${schema}.stream s where entity_type collate pg_catalog."default" = any (s.entity_types) loop
            v_count := v_count + 1;
        end loop;
        if v_count = 1 then
            if v_stream.partitions > 1 then
                -- append_partition() covers both cases, but sets up the hash twice.
                if v_stream.sealed_sets = '{}' then
                    v_partition := ${schema}.hash_partition(v_stream.partitioner, v_stream.partitions, tenant, entity_type, entity_id);
                else
                    v_partition := ${schema}.append_partition(v_stream, tenant, entity_type, entity_id);
                end if;
            end if;
            -- MUST stay a chain, as in append-one.sql: entity's lock, event, outbox id, wake.
            with changed as (
                insert into ${schema}.entity as e (version, tenant, type, id, deleted, state)
                values (1, tenant, entity_type, entity_id, false, state)
                on conflict (tenant, type, id) do update
                   set version = e.version + 1, deleted = false, state = coalesce(excluded.state, e.state)
                returning e.no, e.version
            ), written as (
                insert into ${schema}.event (entity_no, version, id, size, type, deleted, streams, payload, headers)
                select c.no, c.version, pg_catalog.gen_random_uuid(),
                       pg_catalog.octet_length(v_payload) + coalesce(pg_catalog.octet_length(headers::text), 0),
                       event_type, false, array[v_stream.no], coalesce(payload, 'null'), headers
                  from changed c
                returning seq, version
            )
            insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
            select ${schema}.outbox_id(v_stream.lane), w.seq, v_stream.lane, v_stream.no, coalesce(v_partition, 0) from written w
            returning (select w.version from written w), case when wake is not false then ${schema}.wake_lane(v_stream.lane) end
                 into v_version, v_notified;
            return v_version;
        end if;
    end if;

    v_names := streams;
    v_streams := '{}';
    if history_only then
        if pg_catalog.cardinality(v_names) > 0 then
            raise exception using errcode = 'invalid_parameter_value', message = 'history_only and streams exclude each other',
                hint = 'Omit one of the two arguments.';
        end if;
    else
        if v_names is not null then
            perform ${schema}.check_streams(v_names);
        end if;
        for v_stream in
            select s.* from ${schema}.stream s
             where case when v_names is null then entity_type collate pg_catalog."default" = any (s.entity_types)
                        else s.name = any (v_names) end
             order by s.name collate pg_catalog."C"
        loop
            v_lanes := v_lanes || v_stream.lane;
            v_streams := v_streams || v_stream.no;
            v_partitions := v_partitions || ${schema}.append_partition(v_stream, tenant, entity_type, entity_id);
        end loop;
        if not found then
            raise exception using errcode = 'undefined_object',
                message = pg_catalog.format('entity type %s is carried by no stream', ${schema}.quoted_text(entity_type)),
                detail = pg_catalog.format('Entity types of the stored streams: %s.',
                    array(select distinct pg_catalog.unnest(s.entity_types) from ${schema}.stream s order by 1)),
                hint = 'First start an application that declares the type with entities(..), or pass streams or history_only.';
        end if;
    end if;

    v_result := ${schema}.append(
        tenant collate pg_catalog."default", entity_type, entity_id, expected_version, source_version,
        case when deleted is not true then state::text end, deleted is true, deleted is true, idempotency_key,
        pg_catalog.gen_random_uuid(), coalesce(v_event_type, event_type), v_payload, headers::text, deleted is true,
        v_lanes, v_streams, v_partitions, null, null, false,
        1, null, null, null, null, null);

    if v_result.status in ('conflict', 'regressed') then
        raise exception using errcode = 'FO100',
            message = pg_catalog.format('version conflict on entity %s of type %s and tenant %s: %s',
                ${schema}.quoted_text(entity_id), ${schema}.quoted_text(entity_type), ${schema}.quoted_text(tenant),
                case v_result.status
                    when 'conflict' then pg_catalog.format('expected version %s, but it is %s', expected_version, v_result.first_version)
                    else pg_catalog.format('source version %s is not above %s', source_version, v_result.stored_source_version) end),
            hint = 'Roll back, read the current data and try again.';
    end if;
    -- MUST follow the outbox rows, see wake.
    if v_result.status = 'appended' and wake is not false and v_lanes is not null then
        foreach v_lane in array v_lanes loop
            v_notified := ${schema}.wake_lane(v_lane);
        end loop;
    end if;
    -- A repeated key can belong to a Java append of several events.
    return v_result.first_version + coalesce(pg_catalog.cardinality(v_result.event_ids) - 1, 0);
end
$$;

-- Existing roles must keep working where default privileges withhold EXECUTE. Anyone can already notify any channel.
grant execute on function ${schema}.wake_keys, ${schema}.wake_lane to public;
