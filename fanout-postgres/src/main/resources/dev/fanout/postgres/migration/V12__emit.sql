-- fanout: appending from SQL.
--
-- emit() is public API. It validates and routes as the Java library does, and then calls append(). The other functions are internal.
--
-- Text is converted to UTF-8 before it is hashed, measured or checked, so the database's encoding changes no result. The conversion also
-- refuses bytes that a SQL_ASCII database would store but could not send to the JDBC driver. Function bodies contain no backslash,
-- because a session parses them with its own standard_conforming_strings.

-- The hash of PartitionFunction: 64-bit FNV-1a, then the MurmurHash3 finalizer. It is part of the stored format and can never change.
--
-- bigint multiplication fails on overflow, but a left shift wraps. The FNV prime is 2^40 + 435, so the loop multiplies the low 40 bits and
-- the high 24 bits separately, in one expression per byte. Each pass multiplies and then mixes in the next byte; an added zero byte
-- completes the last round. The finalizer's two multiplications use numeric, reduced to the signed 64-bit range.
create function ${schema}.partition_hash(p_key bytea) returns bigint
language plpgsql immutable strict parallel safe as $$
declare
    bytes bytea := p_key || pg_catalog.decode('00', 'hex');
    h     bigint := (-3750763034362895579) # pg_catalog.get_byte(bytes, 0);
begin
    for i in 1 .. pg_catalog.octet_length(p_key) loop
        h := ((((h >> 40) * 435 + (h & 16777215) + (((h & 1099511627775) * 435) >> 40)) << 40)
              | (((h & 1099511627775) * 435) & 1099511627775)) # pg_catalog.get_byte(bytes, i);
    end loop;
    h := (((h # ((h >> 33) & 2147483647)) + 18446744073709551616) * 18397679294719823053 + 9223372036854775808)
         % 18446744073709551616 - 9223372036854775808;
    h := (((h # ((h >> 33) & 2147483647)) + 18446744073709551616) * 14181476777654086739 + 9223372036854775808)
         % 18446744073709551616 - 9223372036854775808;
    return h # ((h >> 33) & 2147483647);
end
$$;

-- Returns an entity's partition: the unsigned remainder of its hash. p_partitioner is a value of stream.partitioner.
-- One SQL expression without STRICT or SET, so that the planner inlines it. The same holds for the next two functions.
create function ${schema}.hash_partition(p_partitioner text, p_partitions integer, p_tenant text, p_type text, p_id text) returns integer
language sql stable parallel safe as $$
    select ((${schema}.partition_hash(case p_partitioner
                when 'entity-1' then pg_catalog.convert_to(p_tenant, 'UTF8') || pg_catalog.decode('00', 'hex')
                                  || pg_catalog.convert_to(p_type, 'UTF8') || pg_catalog.decode('00', 'hex')
                                  || pg_catalog.convert_to(p_id, 'UTF8')
                when 'tenant-1' then pg_catalog.convert_to(p_tenant, 'UTF8')
             end) + 18446744073709551616) % 18446744073709551616 % p_partitions)::integer
$$;

-- Returns the partition of a stream to which emit() routes an entity's events.
create function ${schema}.append_partition(p_stream ${schema}.stream, p_tenant text, p_type text, p_id text) returns integer
language sql stable as $$
    select ${schema}.hash_partition(p_stream.partitioner, p_stream.partitions, p_tenant, p_type, p_id)
$$;

-- Returns the key of a lane's wake lock. MUST equal ChannelNames.wakeLockKey, or events wait for the relay's next poll.
create function ${schema}.wake_key(p_lane integer) returns bigint
language sql stable as $$
    select ('x' || pg_catalog.encode(pg_catalog.sha256(
                pg_catalog.convert_to(pg_catalog.current_database()::text, 'UTF8') || pg_catalog.decode('00', 'hex')
                || pg_catalog.convert_to(pg_catalog.btrim('${schema}', '"'), 'UTF8') || pg_catalog.decode('00', 'hex')
                || pg_catalog.convert_to('lane/' || p_lane::text, 'UTF8')), 'hex'))::bit(64)::bigint
$$;

-- Returns whether UTF-8 text has more than p_max characters as Java counts them: a four-byte sequence counts twice.
create function ${schema}.is_longer(p_utf8 bytea, p_max integer) returns boolean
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

-- Returns p_value, or fails unless it has 1 to p_max characters, all printable if p_printable. MUST refuse whatever the class Names
-- refuses: the engine cannot read an event with such a name, and its partition would stall.
--
-- The pattern matches, at a byte boundary of the hexadecimal UTF-8: control characters (U+0000-001F, U+007F-009F), line separators
-- (U+2028, U+2029) and bidirectional controls (U+061C, U+200E, U+200F, U+202A-202E, U+2066-2069).
create function ${schema}.checked_text(p_what text, p_value text, p_max integer, p_printable boolean) returns text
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

-- Returns a name for an error message: quoted, on one line, and omitted if it is long. Cutting it could split a character in SQL_ASCII.
create function ${schema}.quoted_text(p_value text) returns text
language sql stable strict as $$
    select case when pg_catalog.octet_length(p_value) <= 512 then pg_catalog.to_json(p_value)::text
                else pg_catalog.format('of %s bytes', pg_catalog.octet_length(p_value)) end
$$;

-- Validates headers and returns their size as Appends.NewEvent.size counts it. Java counts six bytes for each control character, whereas
-- jsonb prints five of them with two.
create function ${schema}.checked_header_bytes(p_headers jsonb) returns bigint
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
create function ${schema}.has_longer_member_name(p_printed text, p_max integer) returns boolean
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
create function ${schema}.checked_json(p_what text, p_json jsonb, p_header_bytes bigint, p_limit integer) returns text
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
create function ${schema}.check_streams(p_names text[]) returns void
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

-- Appends one event in the caller's transaction and returns the entity's new version. docs/sql-append.md describes arguments and errors.
--
-- Runs with the caller's privileges. Locks: the entity's row, until the transaction ends. Reads the small table stream on each call.
-- Text variables MUST name the default collation. They would otherwise inherit that of the caller's column and pass it on to append(),
-- which would then miss the entity's index or, with a case-insensitive collation, update another entity.
create function ${schema}.emit(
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
#variable_conflict use_variable
declare
    v_deleted    boolean := deleted is true;
    v_limit      integer := coalesce(payload_bytes, 1048576);
    v_tenant     text collate pg_catalog."default" := ${schema}.checked_text('tenant', tenant, 127, true);
    v_type       text collate pg_catalog."default" := ${schema}.checked_text('entity type', entity_type, 127, true);
    v_id         text collate pg_catalog."default" := ${schema}.checked_text('entity id', entity_id, 512, false);
    v_event_type text collate pg_catalog."default" := ${schema}.checked_text(
                     'event type', coalesce(event_type, case when v_deleted then entity_type || '.deleted' end), 127, true);
    v_key        text collate pg_catalog."default";
    v_payload    text collate pg_catalog."default";
    v_state      text collate pg_catalog."default";
    v_names      text[] collate pg_catalog."default" := streams;
    v_channels   text[] collate pg_catalog."default";
    v_headers    jsonb := nullif(headers, '{}');
    v_lanes      integer[] := '{}';
    v_streams    integer[] := '{}';
    v_partitions integer[] := '{}';
    v_wake_keys  bigint[];
    v_wake_key   bigint;
    v_stream     ${schema}.stream;
    v_result     ${schema}.appended;
begin
    if expected_version < 0 then
        raise exception using errcode = 'invalid_parameter_value',
            message = pg_catalog.format('invalid expected_version %s', expected_version),
            hint = 'Versions start at 0, which means that the entity does not exist.';
    end if;
    -- A larger document could hold a string that Jackson refuses to read.
    if v_limit not between 1 and 20000000 then
        raise exception using errcode = 'invalid_parameter_value',
            message = pg_catalog.format('invalid payload_bytes %s', v_limit), hint = 'Use 1 to 20000000.';
    end if;
    if idempotency_key is not null then
        v_key := ${schema}.checked_text('idempotency key', idempotency_key, 200, false);
    end if;
    v_payload := ${schema}.checked_json(
        'payload', coalesce(payload, 'null'), coalesce(${schema}.checked_header_bytes(v_headers), 0), v_limit);
    if state is not null then
        v_state := ${schema}.checked_json('state', state, 0, v_limit);
    end if;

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
             where case when v_names is null then v_type = any (s.entity_types) else s.name = any (v_names) end
             order by s.name collate pg_catalog."C"
        loop
            v_lanes := v_lanes || v_stream.lane;
            v_streams := v_streams || v_stream.no;
            v_partitions := v_partitions || ${schema}.append_partition(v_stream, v_tenant, v_type, v_id);
            if wake is not false then
                v_wake_key := ${schema}.wake_key(v_stream.lane);
                v_wake_keys := v_wake_keys || v_wake_key;
                v_channels := v_channels || ('fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex(v_wake_key), 16, '0'));
            end if;
        end loop;
        if not found then
            raise exception using errcode = 'undefined_object',
                message = pg_catalog.format('entity type %s is carried by no stream', ${schema}.quoted_text(v_type)),
                detail = pg_catalog.format('Entity types of the stored streams: %s.',
                    array(select distinct pg_catalog.unnest(s.entity_types) from ${schema}.stream s order by 1)),
                hint = 'First start an application that declares the type with entities(..), or pass streams or history_only.';
        end if;
    end if;

    v_result := ${schema}.append(
        v_tenant, v_type, v_id, expected_version, source_version, case when not v_deleted then v_state end, v_deleted, v_deleted, v_key,
        pg_catalog.gen_random_uuid(), v_event_type, v_payload, v_headers::text, v_deleted,
        v_lanes, v_streams, v_partitions, v_wake_keys, v_channels, false,
        1, null, null, null, null, null);

    if v_result.status in ('conflict', 'regressed') then
        raise exception using errcode = 'FO100',
            message = pg_catalog.format('version conflict on entity %s of type %s and tenant %s: %s',
                ${schema}.quoted_text(v_id), ${schema}.quoted_text(v_type), ${schema}.quoted_text(v_tenant),
                case v_result.status
                    when 'conflict' then pg_catalog.format('expected version %s, but it is %s', expected_version, v_result.first_version)
                    else pg_catalog.format('source version %s is not above %s', source_version, v_result.stored_source_version) end),
            hint = 'Roll back, read the current data and try again.';
    end if;
    -- A repeated key can belong to a Java append of several events.
    return v_result.first_version + coalesce(pg_catalog.cardinality(v_result.event_ids) - 1, 0);
end
$$;

-- Existing roles must keep working where default privileges withhold EXECUTE. These functions run with the caller's table privileges, so
-- only an appender can append.
grant execute on function ${schema}.partition_hash, ${schema}.hash_partition, ${schema}.append_partition, ${schema}.wake_key,
    ${schema}.is_longer, ${schema}.checked_text, ${schema}.quoted_text, ${schema}.checked_header_bytes, ${schema}.checked_json,
    ${schema}.has_longer_member_name, ${schema}.check_streams, ${schema}.emit to public;
