-- Appending from SQL.
--
-- emit() is public API. It validates and routes as the Java library does, and then calls append(). The other functions are internal. The
-- header of append.sql explains the SET clauses, and why emit() reaches few expressions.
--
-- Text is converted to UTF-8 before it is hashed, measured or checked, so the database's encoding changes no result. The conversion also
-- refuses bytes that a SQL_ASCII database would store but could not send to the JDBC driver. Function bodies contain no backslash,
-- because a session parses them with its own standard_conforming_strings.

-- Returns whether UTF-8 text has more than p_max characters as Java counts them: a four-byte sequence counts twice.
create or replace function ${schema}.is_longer(p_utf8 bytea, p_max integer) returns boolean
language plpgsql stable strict as $$
declare
    units integer := pg_catalog.length(p_utf8, 'UTF8');
begin
    if units <= p_max and pg_catalog.octet_length(p_utf8) > p_max then
        for i in 0 .. pg_catalog.octet_length(p_utf8) - 1 loop
            if pg_catalog.get_byte(p_utf8, i) >= 240 then
                units := units + 1;
            end if;
        end loop;
    end if;
    return units > p_max;
end
$$;

-- Returns a name for an error message: quoted, on one line, and omitted if it is long. Cutting it could split a character in SQL_ASCII.
create or replace function ${schema}.quoted_text(p_value text) returns text
language sql stable strict as $$
    select case when pg_catalog.octet_length(p_value) <= 512 then pg_catalog.to_json(p_value)::text
                else pg_catalog.format('of %s bytes', pg_catalog.octet_length(p_value)) end
$$;

-- Returns p_value, or fails unless it has 1 to p_max characters, all printable if p_printable. MUST refuse whatever the class Names
-- refuses: the engine cannot read an event with such a name, and its partition would stall.
--
-- The pattern matches, at a byte boundary of the hexadecimal UTF-8: control characters (U+0000-001F, U+007F-009F), line separators
-- (U+2028, U+2029) and bidirectional controls (U+061C, U+200E, U+200F, U+202A-202E, U+2066-2069).
create or replace function ${schema}.checked_text(p_what text, p_value text, p_max integer, p_printable boolean) returns text
language plpgsql stable as $$
declare
    utf8 bytea := pg_catalog.convert_to(p_value, 'UTF8');
begin
    if utf8 is null or pg_catalog.octet_length(utf8) = 0
       or (pg_catalog.octet_length(utf8) > p_max and ${schema}.is_longer(utf8, p_max))
       or (p_printable and pg_catalog.encode(utf8, 'hex') ~ '^(?:..)*(?:[01]|7f|c2[89]|d89c|e280(?:8[ef]|a[89a-e])|e281a[6-9])') then
        raise exception using errcode = 'invalid_parameter_value',
            message = pg_catalog.format('invalid %s %s', p_what, coalesce(${schema}.quoted_text(p_value), 'null')),
            hint = pg_catalog.format('Use 1 to %s %s. A character above U+FFFF counts as two.', p_max,
                case when p_printable then 'printable characters (no control characters, line separators or bidirectional controls)'
                     else 'characters' end);
    end if;
    return p_value;
end
$$;

-- Validates headers and returns their size as Appends.NewEvent.size counts it. Java counts six bytes for each control character, whereas
-- jsonb prints five of them with two.
create or replace function ${schema}.checked_header_bytes(p_headers jsonb) returns bigint
language plpgsql stable strict as $$
declare
    short_escapes constant text := pg_catalog.chr(8) || pg_catalog.chr(9) || pg_catalog.chr(10) || pg_catalog.chr(12) || pg_catalog.chr(13);
    bytes         bigint := 0;
    v_name        text;
    v_value       jsonb;
    v_text        text;
begin
    if pg_catalog.jsonb_typeof(p_headers) <> 'object' then
        raise exception using errcode = 'invalid_parameter_value',
            message = pg_catalog.format('headers must be a JSON object, but are a JSON %s', pg_catalog.jsonb_typeof(p_headers)),
            hint = 'Pass an object of strings, such as {"user": "alice"}, or SQL null.';
    end if;
    for v_name, v_value in select h.key, h.value from pg_catalog.jsonb_each(p_headers) h loop
        v_name := ${schema}.checked_text('header name', v_name, 127, true);
        if pg_catalog.jsonb_typeof(v_value) <> 'string' then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('header %s must be a JSON string, but is a JSON %s',
                                            ${schema}.quoted_text(v_name), pg_catalog.jsonb_typeof(v_value)),
                hint = 'Cast the value to text. Remove null values with jsonb_strip_nulls.';
        end if;
        v_text := v_value #>> '{}';
        if ${schema}.is_longer(pg_catalog.convert_to(v_text, 'UTF8'), 8192) then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('the value of header %s is too long', ${schema}.quoted_text(v_name)),
                hint = 'Use at most 8192 characters, or move the value to the payload.';
        end if;
        if v_name = 'fanout-erased' then
            raise exception using errcode = 'invalid_parameter_value',
                message = 'header fanout-erased is reserved for erased events',
                hint = 'Call Fanout.erase, or use another name.';
        end if;
        if v_name = 'fanout-revision' and (v_text !~ '^[0-9]{1,9}$' or v_text !~ '[1-9]') then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('invalid value of header fanout-revision %s', ${schema}.quoted_text(v_text)),
                hint = 'Use a whole number from 1 to 999999999.';
        end if;
        bytes := bytes + 4 * (pg_catalog.octet_length(v_text) - pg_catalog.octet_length(pg_catalog.translate(v_text, short_escapes, '')));
    end loop;
    return bytes + pg_catalog.octet_length(pg_catalog.convert_to(p_headers::text, 'UTF8'));
end
$$;

-- Returns whether a printed jsonb document has a member name of more than p_max characters. A JSON path cannot list names without copying
-- each value once per level. This function instead rewrites escaped backslashes and quotes as Unicode escapes and splits the text at the
-- remaining quotes: every second part is then a string, and it is a name if a colon follows.
create or replace function ${schema}.has_longer_member_name(p_printed text, p_max integer) returns boolean
language plpgsql stable strict as $$
declare
    backslash constant text := pg_catalog.chr(92);
    part      text;
    in_string boolean := false;
    candidate text;
begin
    foreach part in array pg_catalog.string_to_array(pg_catalog.replace(pg_catalog.replace(
            p_printed, backslash || backslash, backslash || 'u005c'), backslash || '"', backslash || 'u0022'), '"') loop
        if in_string then
            candidate := case when pg_catalog.octet_length(part) > p_max / 2 then part end;
        elsif candidate is not null and pg_catalog.starts_with(part, ':') then
            if ${schema}.is_longer(pg_catalog.convert_to(('"' || candidate || '"')::jsonb #>> '{}', 'UTF8'), p_max) then
                return true;
            end if;
        end if;
        in_string := not in_string;
    end loop;
    return false;
end
$$;

-- Returns a document as text, or fails if it is too large together with p_header_bytes, or if Jackson could not read it with its default
-- limits: 500 levels (Jackson 2 allows 1,000), numbers of 1,000 digits and member names of 50,000 characters. A document of at most 1,000
-- bytes cannot exceed those, so it is not searched.
create or replace function ${schema}.checked_json(p_what text, p_json jsonb, p_header_bytes bigint, p_limit integer) returns text
language plpgsql stable strict as $$
declare
    printed text := p_json::text;
    bytes   bigint := pg_catalog.octet_length(pg_catalog.convert_to(printed, 'UTF8'));
    fault   text;
begin
    if bytes + p_header_bytes > p_limit then
        raise exception using errcode = 'program_limit_exceeded',
            message = pg_catalog.format('%s has %s bytes%s, over the limit of %s', p_what, bytes + p_header_bytes,
                case when p_header_bytes > 0 then pg_catalog.format(', %s of them headers', p_header_bytes) end, p_limit),
            hint = 'Keep large content elsewhere and its address in the event. If the application has raised Settings.payloadBytes,'
                   ' pass the same value as payload_bytes.';
    end if;
    if bytes <= 1000 then
        return printed;
    end if;

    if pg_catalog.jsonb_path_exists(p_json, 'strict $.**{500} ? (@.type() == "array" || @.type() == "object")') then
        fault := 'is nested more than 500 levels deep';
    -- Not jsonb_path_query, whose time grows with the square of the number of results.
    elsif exists (select from pg_catalog.jsonb_array_elements_text(
                              pg_catalog.jsonb_path_query_array(p_json, 'strict $.** ? (@.type() == "number")')) n (value)
                   where pg_catalog.octet_length(n.value) > 1000 and pg_catalog.length(pg_catalog.translate(n.value, '-.', '')) > 1000) then
        fault := 'has a number of more than 1000 digits';
    elsif bytes > 50000 and ${schema}.has_longer_member_name(printed, 50000) then
        fault := 'has a member name of more than 50000 characters';
    end if;
    if fault is not null then
        raise exception using errcode = 'program_limit_exceeded',
            message = pg_catalog.format('%s %s, so the application could not read it', p_what, fault),
            hint = 'Store that part as a JSON string.';
    end if;
    return printed;
end
$$;

-- Fails unless p_names lists at least one stream, and each of them exists and has no parent.
create or replace function ${schema}.check_streams(p_names text[]) returns void
language plpgsql stable strict as $$
declare
    v_name   text;
    v_parent text;
begin
    if pg_catalog.cardinality(p_names) = 0 then
        raise exception using errcode = 'invalid_parameter_value', message = 'streams is empty',
            hint = 'Name a stream, omit the argument to route by entity type, or pass history_only => true.';
    end if;
    foreach v_name in array p_names loop
        select p.name into v_parent
          from ${schema}.stream s
          left join ${schema}.attachment a on a.target = s.no and a.detached_at is null
          left join ${schema}.stream p on p.no = a.stream
         where s.name = v_name;
        if not found then
            raise exception using errcode = 'undefined_object',
                message = pg_catalog.format('stream %s does not exist', coalesce(${schema}.quoted_text(v_name), 'null')),
                detail = pg_catalog.format('Stored streams: %s.', array(select s.name from ${schema}.stream s order by 1)),
                hint = 'Correct the name, or first start an application that declares the stream.';
        elsif v_parent is not null then
            raise exception using errcode = 'wrong_object_type',
                message = pg_catalog.format('stream "%s" is a child of stream "%s" and takes no appends', v_name, v_parent),
                hint = pg_catalog.format('Publish to "%s", and its records follow.', v_parent);
        end if;
    end loop;
end
$$;

-- Appends one event in the caller's transaction and returns the entity's new version. The manual describes arguments and errors.
-- It skips the checks that the arguments cannot fail, and writes a plain event on one stream in one statement.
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
