-- Written by .ci/write-upgrade-dump with released jars. Do not edit.


-- Dumped from database version 15.19
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

CREATE SCHEMA fanout;

CREATE TYPE fanout.appended AS (
	status text,
	entity_no bigint,
	first_version bigint,
	stored_source_version bigint,
	event_ids uuid[]
);

CREATE FUNCTION fanout.adopt_copy() RETURNS void
    LANGUAGE sql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $$
    update "fanout".incarnation i
       set database_oid = o.database_oid, database_name = o.database_name, written_by = default, adopted_at = clock_timestamp()
      from "fanout".origin() o
     where i.no = (select max(n.no) from "fanout".incarnation n)
       and i.database_oid <> o.database_oid and not "fanout".is_reloaded()
$$;

CREATE FUNCTION fanout.advance_entity(p_deleted boolean, p_source_version bigint, p_state jsonb, p_clears boolean, p_tenant text, p_type text, p_id text, p_expecting bigint, p_above_source_version bigint) RETURNS TABLE(no bigint, version bigint, deleted boolean)
    LANGUAGE plpgsql ROWS 1
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    return query
    update "fanout".entity e
       set version = e.version + 1,
           deleted = p_deleted,
           source_version = coalesce(p_source_version, e.source_version),
           state = coalesce(p_state, case when not p_clears then e.state end)
     where e.tenant = p_tenant and e.type = p_type and e.id = p_id and e.version = p_expecting
       and (e.source_version >= p_above_source_version) is not true
    returning e.no, e.version, e.deleted;
end
$$;

CREATE FUNCTION fanout.advisory_locks() RETURNS TABLE(key text, pid integer, backend_start timestamp with time zone)
    LANGUAGE sql ROWS 10
    AS $$
    select pg_catalog.lpad(pg_catalog.to_hex((k.classid::bigint << 32) | k.objid::bigint), 16, '0'), k.pid, a.backend_start
      from pg_catalog.pg_lock_status() k
      left join pg_catalog.pg_stat_get_activity(null) a on a.pid = k.pid
     where k.locktype = 'advisory' and k.objsubid = 1 and k.mode = 'ExclusiveLock' and k.granted
       and k.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
$$;

CREATE FUNCTION fanout.append(p_tenant text, p_type text, p_id text, p_expecting bigint, p_source_version bigint, p_state text, p_deleted boolean, p_clears boolean, p_key text, p_event_id uuid, p_event_type text, p_payload text, p_headers text, p_tombstone boolean, p_lanes integer[], p_streams integer[], p_partitions integer[], p_wake_keys bigint[], p_wake_channels text[], p_wake_always boolean, p_count integer, p_more_ids uuid[], p_more_types text[], p_more_payloads text[], p_more_headers text[], p_more_tombstones boolean[]) RETURNS fanout.appended
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
#variable_conflict use_column
declare
    r        "fanout".appended;
    v_seq    bigint;
    v_span   integer;
    v_locked boolean;
begin
    -- 1. The entity. A pass that neither writes nor refuses met a change between two of its statements, and looks again.
    loop
        if p_key is not null then
            select e.no into r.entity_no from "fanout".entity e
             where e.tenant = p_tenant and e.type = p_type and e.id = p_id
               for no key update;
            v_locked := found;
            if v_locked then
                -- MUST be a statement of its own, after the lock: its snapshot shows what the lock's last holder committed.
                select 'repeated', v.version, v.span into r.status, r.first_version, v_span from "fanout".event v
                 where v.entity_no = r.entity_no and v.key = p_key;
                if found then
                    select pg_catalog.array_agg(v.id order by v.version) into r.event_ids from "fanout".event v
                     where v.entity_no = r.entity_no
                       and v.version between r.first_version and r.first_version + v_span - 1;
                    return r;
                end if;
            end if;
        end if;

        -- With a key only under the lock: an update that hits an entity created since then would skip the look at the key.
        if p_expecting is distinct from 0 and (p_key is null or v_locked) then
            update "fanout".entity e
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
            insert into "fanout".entity (version, source_version, deleted, tenant, type, id, state)
            values (p_count, p_source_version, p_deleted, p_tenant, p_type, p_id, p_state::jsonb)
            on conflict (tenant, type, id) do nothing
            returning 'appended', no, 1 into r.status, r.entity_no, r.first_version;
            exit when found;
        end if;

        -- The actual version, read by a later statement than the one that missed; refused only if it explains the miss.
        select e.no, e.version, e.source_version into r.entity_no, r.first_version, r.stored_source_version
          from "fanout".entity e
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
    insert into "fanout".event (entity_no, version, id, size, span, deleted, type, streams, key, payload, headers)
    values (r.entity_no, r.first_version, p_event_id, pg_catalog.octet_length(p_payload) + coalesce(pg_catalog.octet_length(p_headers), 0),
            case when p_key is not null then p_count end,
            p_tombstone, p_event_type, p_streams, p_key, p_payload::jsonb, p_headers::jsonb)
    returning seq into v_seq;

    if p_count = 1 and p_streams[1] is not null and p_streams[2] is null then
        -- One event on one route, the usual append: a loop around it or an unnest cost as much again as the insert.
        insert into "fanout".outbox (id, event_seq, lane, stream, partition)
        values ("fanout".outbox_id(p_lanes[1]), v_seq, p_lanes[1], p_streams[1], p_partitions[1]);
    else
        for i in 1 .. p_count loop
            if i > 1 then
                insert into "fanout".event (entity_no, version, id, size, deleted, type, streams, payload, headers)
                values (r.entity_no, r.first_version + i - 1, p_more_ids[i - 1],
                        pg_catalog.octet_length(p_more_payloads[i - 1])
                            + coalesce(pg_catalog.octet_length(p_more_headers[i - 1]), 0), p_more_tombstones[i - 1], p_more_types[i - 1],
                        p_streams, p_more_payloads[i - 1]::jsonb, p_more_headers[i - 1]::jsonb)
                returning seq into v_seq;
            end if;
            for n in 1 .. pg_catalog.cardinality(p_streams) loop
                insert into "fanout".outbox (id, event_seq, lane, stream, partition)
                values ("fanout".outbox_id(p_lanes[n]), v_seq, p_lanes[n], p_streams[n], p_partitions[n]);
            end loop;
        end loop;
    end if;

    -- 4. MUST come last, see wake.
    for n in 1 .. coalesce(pg_catalog.cardinality(p_wake_keys), 0) loop
        perform "fanout".wake(p_wake_keys[n], p_wake_channels[n], p_wake_always);
    end loop;
    return r;
end
$$;

CREATE FUNCTION fanout.append_batch(p_tenants text[], p_types text[], p_ids text[], p_expecting bigint[], p_source_versions bigint[], p_states text[], p_keys text[], p_event_groups integer[], p_event_ids uuid[], p_event_types text[], p_payloads text[], p_headers text[], p_tombstones boolean[], p_route_groups integer[], p_lanes integer[], p_streams integer[], p_partitions integer[], p_wake_keys bigint[], p_wake_channels text[], p_wake_always boolean) RETURNS TABLE(nth integer, status text, entity_no bigint, first_version bigint, stored_source_version bigint, event_ids uuid[])
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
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
                select e.no into v_no from "fanout".entity e
                 where e.tenant = g.tenant and e.type = g.type and e.id = g.id
                   for no key update;
                v_locked := found;
                if v_locked then
                    -- MUST be a statement of its own, after the lock: its snapshot shows what the lock's last holder committed.
                    select v.version, v.span into v_version, v_span from "fanout".event v where v.entity_no = v_no and v.key = g.key;
                    if found then
                        status := 'repeated';
                        select pg_catalog.array_agg(v.id order by v.version) into event_ids from "fanout".event v
                         where v.entity_no = v_no and v.version between v_version and v_version + v_span - 1;
                        exit;
                    end if;
                end if;
            end if;

            -- With a key only under the lock: an update of an entity that was created since would skip the check of the key.
            if g.expecting is distinct from 0 and (g.key is null or v_locked) then
                update "fanout".entity e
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
                insert into "fanout".entity (version, source_version, deleted, tenant, type, id, state)
                values (v_count, g.source_version, v_deleted, g.tenant, g.type, g.id, g.state::jsonb)
                on conflict (tenant, type, id) do nothing
                returning no, 1 into v_no, v_version;
                exit when found;
            end if;

            -- Refuses only if the row explains the miss. With a key only under the lock, so that a racing repeat counts as a repeat.
            select e.no, e.version, e.source_version into entity_no, first_version, stored_source_version from "fanout".entity e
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

        insert into "fanout".event (entity_no, version, id, size, span, deleted, type, streams, key, payload, headers)
        values (v_no, v_version, g.id, pg_catalog.octet_length(g.payload) + coalesce(pg_catalog.octet_length(g.headers), 0),
                case when v_key is not null then v_count end, g.tombstone, g.type, v_streams, v_key, g.payload::jsonb, g.headers::jsonb)
        returning seq into v_seq;
        for n in v_first_route .. v_next_route - 1 loop
            v_lane := p_lanes[n];
            v_stream := p_streams[n];
            v_partition := p_partitions[n];
            insert into "fanout".outbox (id, event_seq, lane, stream, partition)
            values ("fanout".outbox_id(v_lane), v_seq, v_lane, v_stream, v_partition);
        end loop;
    end loop;

    -- 3. MUST follow every outbox row of the batch.
    for n in 1 .. coalesce(pg_catalog.cardinality(p_wake_keys), 0) loop
        perform "fanout".wake(p_wake_keys[n], p_wake_channels[n], p_wake_always);
    end loop;
exception
    when sqlstate 'FO001' then
        -- Rows already handed to RETURN NEXT stay in the result: the reader takes the last row's status first.
        return next;
end
$$;

CREATE FUNCTION fanout.may_draw(p_table text, p_sequence regclass) RETURNS boolean
    LANGUAGE sql
    AS $$
    select case when pg_catalog.pg_sequence_last_value('"fanout".sequence_check') = "fanout".server_stamp()
                     and case when pg_catalog.has_sequence_privilege(p_sequence, 'usage')
                              then coalesce(pg_catalog.pg_sequence_last_value(p_sequence), 0) <= 2 end is not true
                then true
                else "fanout".check_sequences(p_table, p_sequence) end
$$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE fanout.stream (
    no integer NOT NULL,
    name text NOT NULL,
    partitions integer NOT NULL,
    partitioner text NOT NULL,
    entity_types text[] NOT NULL,
    lane integer NOT NULL,
    retention interval NOT NULL,
    sealed_sets integer[] DEFAULT 
CASE
    WHEN fanout.may_draw('stream'::text, to_regclass('"fanout".stream_no_seq'::text)) THEN '{}'::integer[]
    ELSE NULL::integer[]
END NOT NULL,
    history text,
    sources integer[] DEFAULT '{}'::integer[] NOT NULL,
    included integer[] DEFAULT '{}'::integer[] NOT NULL,
    boundary bigint DEFAULT 0 NOT NULL,
    CONSTRAINT stream_lane_check CHECK (((lane >= 0) AND (lane <= 7))),
    CONSTRAINT stream_partitions_check CHECK ((partitions > 0))
);

CREATE FUNCTION fanout.append_partition(p_stream fanout.stream, p_tenant text, p_type text, p_id text) RETURNS integer
    LANGUAGE sql STABLE
    AS $$
    select case when p_stream.sealed_sets = '{}'
        then "fanout".hash_partition(p_stream.partitioner, p_stream.partitions, p_tenant, p_type, p_id)
        else "fanout".current_set_size(p_stream) * 65536
             + "fanout".hash_partition(p_stream.partitioner, "fanout".current_set_size(p_stream), p_tenant, p_type, p_id)
    end
$$;

CREATE FUNCTION fanout.assert_tails(p_streams integer[], p_partitions integer[], p_tails bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    v_lost record;
begin
    select r.stream, r.partition, r.tail into v_lost
      from (select pg_catalog.unnest(p_streams) as stream, pg_catalog.unnest(p_partitions) as partition,
                   pg_catalog.unnest(p_tails) as tail) r
     where r.tail > 0
       and (select true from "fanout".log l
             where l.stream = r.stream and l.partition = r.partition and l.position >= r.tail - 1 limit 1) is null;
    if found then
        raise exception using errcode = 'FO003', message = pg_catalog.format(
            'the log of stream %s, partition %s ends before %s, but was published up to %s', v_lost.stream, v_lost.partition,
            (select coalesce(max(l.position) + 1, 0) from "fanout".log l
              where l.stream = v_lost.stream and l.partition = v_lost.partition), v_lost.tail);
    end if;
end
$$;

CREATE FUNCTION fanout.begin_publication(p_streams integer[], p_partitions integer[], p_tails bigint[]) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    v_unused text;
begin
    if pg_catalog.current_setting('transaction_isolation') <> 'read committed'
       or pg_catalog.current_setting('transaction_read_only') <> 'off' then
        raise exception using errcode = 'FO004', message = 'not read committed and read-write by default';
    end if;
    -- Assignments, because PERFORM starts the executor.
    v_unused := pg_catalog.set_config('synchronous_commit', 'off', true);
    v_unused := pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true);
    v_unused := pg_catalog.set_config('enable_seqscan', 'off', true);
    v_unused := pg_catalog.set_config('enable_bitmapscan', 'off', true);
    v_unused := pg_catalog.set_config('jit', 'off', true);
    v_unused := "fanout".assert_tails(p_streams, p_partitions, p_tails);
end
$$;

CREATE FUNCTION fanout.blocking_transactions() RETURNS TABLE(kind text, what text, pid integer, held_by text, since timestamp with time zone)
    LANGUAGE sql ROWS 2
    AS $$
    (select 'transaction', 'transaction ' || a.backend_xid, a.pid, coalesce(a.application_name, ''), a.xact_start
       from pg_catalog.pg_stat_get_activity(null) a
      where a.backend_xid is not null and a.pid <> pg_catalog.pg_backend_pid()
      order by pg_catalog.age(a.backend_xid) desc limit 1)
    union all
    (select 'snapshot', 'snapshot ' || a.backend_xmin, a.pid, coalesce(a.application_name, ''), a.xact_start
       from pg_catalog.pg_stat_get_activity(null) a
      where a.backend_xmin is not null and a.pid <> pg_catalog.pg_backend_pid()
      order by pg_catalog.age(a.backend_xmin) desc limit 1)
    union all
    select 'prepared', x.gid, null, pg_catalog.pg_get_userbyid(x.ownerid)::text, x.prepared
      from pg_catalog.pg_prepared_xact() x
$$;

CREATE FUNCTION fanout.cancel_document_refresh(refresh bigint) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
    v_job record;
begin
    select j.definition, j.state into v_job from "fanout".document_job j where j.no = refresh and j.reason = 'request' for update;
    if not found then
        return false;
    end if;
    if v_job.state = 'held' then
        update "fanout".document_definition d
           set cancelled_deletions = array(select pg_catalog.unnest(d.cancelled_deletions)
                                           union
                                           select pg_catalog.unnest(p.ids) from "fanout".document_page p where p.job = refresh)
         where d.name = v_job.definition;
    end if;
    delete from "fanout".document_job j where j.no = refresh;
    update "fanout".document_job j set not_before = '-infinity'
     where j.definition = v_job.definition and j.state = 'waiting' and j.error is null and j.not_before > pg_catalog.clock_timestamp();
    return true;
end
$$;

CREATE FUNCTION fanout.cancel_timer(p_tenant text, p_key text) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    delete from "fanout".timer t where t.tenant = p_tenant and t.key = p_key;
    return found;
end
$$;

CREATE FUNCTION fanout.check_queue_change() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    if new.change = currval('"fanout".queue_change') then
        perform "fanout".refuse_writes()
          where (select max(i.change) from "fanout".queue_instance i where i.queue = new.queue) > pg_sequence_last_value('"fanout".queue_change');
    end if;
    return new;
exception when object_not_in_prerequisite_state then
    return new;
end
$$;

CREATE FUNCTION fanout.check_sequences(p_table text, p_sequence regclass) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET jit TO 'off'
    AS $_$
declare
    v_state   bigint := pg_sequence_last_value('"fanout".sequence_check');
    v_affects boolean;
begin
    if v_state = 0 then
        perform "fanout".refuse_writes();
    elsif v_state is distinct from "fanout".server_stamp() then
        -- An append passes if only sequences that it does not use are behind. The next write then compares them again.
        select bool_or(p_table not in ('entity', 'event')
                       or m.sequence::text ~ '[.](entity_no_seq|event_seq_seq|outbox_lane_[0-7]|sequence_check)$') into v_affects
          from "fanout".sequence_marks(2000) m
          where case when m.highest > 0 then m.highest >= "fanout".sequence_next(m.sequence) end;
        if v_affects then
            perform "fanout".refuse_writes();
        elsif v_affects is null then
            perform setval('"fanout".sequence_check', "fanout".server_stamp());
        end if;
    elsif p_table in ('entity', 'event') and current_setting('transaction_isolation') = 'serializable'
          and pg_relation_size('"fanout".entity') <= 8192 then
        -- In a new database, reading the highest number would make the first concurrent appends fail to serialize.
        return true;
    elsif "fanout".highest_number(p_table, 2000) >= "fanout".sequence_next(p_sequence) then
        perform "fanout".refuse_writes();
    end if;
    return true;
end
$_$;

CREATE FUNCTION fanout.check_streams(p_names text[]) RETURNS void
    LANGUAGE plpgsql STABLE STRICT
    AS $$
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
          from "fanout".stream s
          left join "fanout".attachment a on a.target = s.no and a.detached_at is null
          left join "fanout".stream p on p.no = a.stream
         where s.name = v_name;
        if not found then
            raise exception using errcode = 'undefined_object',
                message = pg_catalog.format('stream %s does not exist', coalesce("fanout".quoted_text(v_name), 'null')),
                detail = pg_catalog.format('Stored streams: %s.', array(select s.name from "fanout".stream s order by 1)),
                hint = 'Correct the name, or first start an application that declares the stream.';
        elsif v_parent is not null then
            raise exception using errcode = 'wrong_object_type',
                message = pg_catalog.format('stream "%s" is a child of stream "%s" and takes no appends', v_name, v_parent),
                hint = pg_catalog.format('Publish to "%s", and its records follow.', v_parent);
        end if;
    end loop;
end
$$;

CREATE FUNCTION fanout.checked_header_bytes(p_headers jsonb) RETURNS bigint
    LANGUAGE plpgsql STABLE STRICT
    AS $_$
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
        v_name := "fanout".checked_text('header name', v_name, 127, true);
        if pg_catalog.jsonb_typeof(v_value) <> 'string' then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('header %s must be a JSON string, but is a JSON %s',
                                            "fanout".quoted_text(v_name), pg_catalog.jsonb_typeof(v_value)),
                hint = 'Cast the value to text. Remove null values with jsonb_strip_nulls.';
        end if;
        v_text := v_value #>> '{}';
        if "fanout".is_longer(pg_catalog.convert_to(v_text, 'UTF8'), 8192) then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('the value of header %s is too long', "fanout".quoted_text(v_name)),
                hint = 'Use at most 8192 characters, or move the value to the payload.';
        end if;
        if v_name = 'fanout-erased' then
            raise exception using errcode = 'invalid_parameter_value',
                message = 'header fanout-erased is reserved for erased events',
                hint = 'Call Fanout.erase, or use another name.';
        end if;
        if v_name = 'fanout-revision' and (v_text !~ '^[0-9]{1,9}$' or v_text !~ '[1-9]') then
            raise exception using errcode = 'invalid_parameter_value',
                message = pg_catalog.format('invalid value of header fanout-revision %s', "fanout".quoted_text(v_text)),
                hint = 'Use a whole number from 1 to 999999999.';
        end if;
        bytes := bytes + 4 * (pg_catalog.octet_length(v_text) - pg_catalog.octet_length(pg_catalog.translate(v_text, short_escapes, '')));
    end loop;
    return bytes + pg_catalog.octet_length(pg_catalog.convert_to(p_headers::text, 'UTF8'));
end
$_$;

CREATE FUNCTION fanout.checked_json(p_what text, p_json jsonb, p_header_bytes bigint, p_limit integer) RETURNS text
    LANGUAGE plpgsql STABLE STRICT
    AS $_$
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
    elsif bytes > 50000 and "fanout".has_longer_member_name(printed, 50000) then
        fault := 'has a member name of more than 50000 characters';
    end if;
    if fault is not null then
        raise exception using errcode = 'program_limit_exceeded',
            message = pg_catalog.format('%s %s, so the application could not read it', p_what, fault),
            hint = 'Store that part as a JSON string.';
    end if;
    return printed;
end
$_$;

CREATE FUNCTION fanout.checked_text(p_what text, p_value text, p_max integer, p_printable boolean) RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
declare
    utf8 bytea := pg_catalog.convert_to(p_value, 'UTF8');
begin
    if utf8 is null or pg_catalog.octet_length(utf8) = 0
       or (pg_catalog.octet_length(utf8) > p_max and "fanout".is_longer(utf8, p_max))
       or (p_printable and pg_catalog.encode(utf8, 'hex') ~ '^(?:..)*(?:[01]|7f|c2[89]|d89c|e280(?:8[ef]|a[89a-e])|e281a[6-9])') then
        raise exception using errcode = 'invalid_parameter_value',
            message = pg_catalog.format('invalid %s %s', p_what, coalesce("fanout".quoted_text(p_value), 'null')),
            hint = pg_catalog.format('Use 1 to %s %s. A character above U+FFFF counts as two.', p_max,
                case when p_printable then 'printable characters (no control characters, line separators or bidirectional controls)'
                     else 'characters' end);
    end if;
    return p_value;
end
$$;

CREATE FUNCTION fanout.claim_instance(p_instance bigint, p_most integer, p_lease interval, p_attempts integer, p_kind text, p_age interval, p_holder bigint DEFAULT 0, OUT instance bigint, OUT no bigint, OUT attempt integer, OUT entity_no bigint, OUT version bigint, OUT failures integer, OUT suspect boolean, OUT early interval) RETURNS SETOF record
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    v_line   record;
    v_flight record;
    v_busy   bigint[]; -- the entity of each item of queue_item that is in flight
    v_free   integer; -- the places of the in-flight limit that are not taken
    v_needed integer; -- those that the holder lacks to have one for each thread; null without a holder
    v_room   integer;
    v_count  integer;
    v_died   bigint[];
    v_far    integer;
    v_from   timestamptz := '-infinity'; -- no held item of p_kind is due earlier; null if none is due
    v_holds  boolean := false; -- whether a dead item may hold back its entity
begin
    select i.policy, i.in_flight into v_line from "fanout".queue_instance i where i.no = p_instance and i.removed_at is null;
    if not found then
        return;
    end if;
    -- MUST name the step: a scan that skips the locked row would go on to the dead ones below it.
    -- The slices unpack each array once.
    select f.step, f.floor, f.items[:] as items, f.until[:] as until, f.holders[:] as holders into v_flight from "fanout".queue_flight f
     where f.instance = p_instance
       and f.step = (select n.step from "fanout".queue_flight n where n.instance = p_instance order by n.step desc limit 1)
       for no key update skip locked;
    if not found then
        return;
    end if;

    -- 1. Expire leases. An acknowledgement may arrive at this moment; the transaction that deletes the row wins.
    -- An item that was claimed ahead may never have started, so this one expiry counts as no failure.
    with expired as materialized (
        select k.ctid as place, t.no, coalesce(v_flight.holders[t.nth], v_flight.holders[1], 0) & 1024 <> 0 as ahead
          from unnest(v_flight.items) with ordinality t (no, nth)
         cross join lateral (select l.ctid from "fanout".queue_item l
                              where l.instance = p_instance and l.no = t.no for update skip locked) k
         where coalesce(v_flight.until[t.nth], v_flight.until[1]) <= now()
    ), over as (
        delete from "fanout".queue_item q where q.ctid = any (array(select e.place from expired e))
        returning q.*, q.no in (select e.no from expired e where e.ahead) as ahead)
    insert into "fanout".queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause,
                                      uncounted_attempt)
    select o.instance, o.no, o.entity_no, o.version, o.enqueued_at, case when o.ahead or p_attempts > 1 then now() end, 1,
           case when o.ahead then 0 else 1 end, case when o.ahead or p_attempts > 1 then 'WAITING' else 'DEAD' end, o.tenant,
           'its lease was over', case when o.ahead then 1 end
      from over o;
    with over as (
        update "fanout".queue_held h
           set failures = h.failures + case when h.claimed_ahead or h.uncounted_attempt = h.attempts then 0 else 1 end,
               uncounted_attempt = case when h.claimed_ahead then h.attempts else h.uncounted_attempt end, held_at = clock_timestamp(),
               cause = case when h.uncounted_attempt = h.attempts then h.cause else 'its lease was over' end,
               state = case when h.claimed_ahead or h.uncounted_attempt = h.attempts or h.failures + 1 < p_attempts
                            then 'WAITING' else 'DEAD' end,
               due_at = case when h.claimed_ahead or h.uncounted_attempt = h.attempts or h.failures + 1 < p_attempts then h.due_at end
         where h.ctid = any (array(
               select t.ctid from "fanout".queue_held t
                where t.instance = p_instance and t.state = 'IN_FLIGHT' and t.due_at <= now()
                  for no key update skip locked))
        returning h.entity_no, h.state)
    select pg_catalog.array_agg(o.entity_no) into v_died from over o where o.state = 'DEAD';
    if v_died is not null then
        perform "fanout".follow(pg_catalog.array_fill(p_instance, array[pg_catalog.cardinality(v_died)]), v_died);
    end if;

    with busy as materialized (
        select q.entity_no, coalesce(v_flight.holders[t.nth], v_flight.holders[1], 0) | 1024 as holder
          from unnest(v_flight.items) with ordinality t (no, nth)
         cross join lateral (select l.entity_no from "fanout".queue_item l where l.instance = p_instance and l.no = t.no offset 0) q)
    select array(select b.entity_no from busy b), v_line.in_flight - coalesce(sum(h.places), 0),
           nullif(p_holder & 1023, 0) - coalesce(sum(h.places) filter (where h.holder = p_holder | 1024), 0)
      into v_busy, v_free, v_needed
      from (select b.holder, least(count(*), nullif(b.holder & 1023, 0)) as places from busy b group by b.holder) h;
    v_free := v_free - (select count(*) from "fanout".queue_held h where h.instance = p_instance and h.state = 'IN_FLIGHT');
    v_room := least(p_most, v_free);
    -- An in-flight limit of 1 promises the order across entities, which step 4 would break by skipping the holder's own entity.
    if p_most <= 0 or v_free < least(1, v_needed) or v_line.in_flight = 1 and v_busy <> '{}' then
        return;
    end if;

    if v_flight.items[pg_catalog.cardinality(v_flight.items)] = "fanout".no_bulk_claims() then
        v_holds := exists (select from "fanout".queue_held h where h.instance = p_instance and h.holds_entity);
    end if;

    if p_kind = 'FIRST' then
        select min(h.due_at) into v_from from "fanout".queue_held h
         where h.instance = p_instance and h.state = 'WAITING' and h.cause is null and h.due_at <= now();
    end if;

    -- 2. Claim held items by due time. In a FIFO instance, claim only the first item of an entity.
    return query
    with due as materialized (
        select h.no, greatest(h.due_at - now(), interval '0') as early, s.suspect
          from "fanout".queue_held h
         cross join lateral (select p_kind in ('RETRY', 'SUSPECT') and h.cause = 'its lease was over'
                                    and h.failures + pg_catalog.num_nonnulls(h.uncounted_attempt) >= least(2, p_attempts - 1) as suspect) s
         where h.instance = p_instance and h.state = 'WAITING' and h.due_at >= v_from
           and h.due_at <= case when p_age is null then now() else 'infinity' end
           and (h.due_at <= now() or "fanout".may_retry_early(h, p_age))
           and (p_kind = 'ANY' or (h.cause is null) = (p_kind = 'FIRST'))
           and (p_kind = 'SUSPECT' or not s.suspect)
           and (v_line.policy <> 'FIFO'
                or h.entity_no <> all (v_busy)
                   and not exists (select from "fanout".queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'WAITING' and b.no < h.no offset 0)
                   and not exists (select from "fanout".queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'IN_FLIGHT' offset 0)
                   and not (v_holds and exists (select from "fanout".holding_items(p_instance, h.entity_no) b where b.no < h.no offset 0)))
         order by h.due_at, h.no limit v_room for no key update skip locked)
    update "fanout".queue_held h
       set state = 'IN_FLIGHT', due_at = now() + p_lease, attempts = h.attempts + 1,
           -- MUST require that it has no cause. The expiry gives it one, so an item that kills its process still becomes dead.
           claimed_ahead = p_holder & 1024 <> 0 and h.cause is null
      from due d
     where h.instance = p_instance and h.no = d.no
       and (not d.suspect or d.no = (select min(o.no) from due o where o.suspect))
    returning h.instance, h.no, h.attempts, h.entity_no, h.version, h.failures + pg_catalog.num_nonnulls(h.uncounted_attempt), d.suspect, d.early;
    get diagnostics v_count = row_count;
    -- A LIFO instance gets no claim ahead, because a new item would wait behind the older ones in it.
    v_room := case when v_free - v_count >= v_needed and v_line.policy <> 'LIFO' then p_most else v_room end - v_count;
    if v_room <= 0 or p_kind in ('RETRY', 'SUSPECT') then
        return;
    end if;

    -- 3. In a FIFO instance, move items behind a held item of their entity, so that later claims need not skip them.
    -- A round reads further the more the last one has moved, or step 4 would probe a long run of them again in many claims.
    v_count := 0;
    for round in 1 .. 10 loop
        exit when v_line.policy <> 'FIFO'
               or not (v_holds or exists (select from "fanout".queue_held h where h.instance = p_instance and h.state <> 'DEAD'));
        with line as materialized (
            select q.no, q.entity_no
              from "fanout".next_items(p_instance, 'FIFO', v_flight.floor, 0,
                                        pg_catalog.cardinality(v_flight.items) + 4 * v_room + least(100 + 2 * v_count, 2000)) q
             where q.no not in (select unnest(v_flight.items))
        ), sample as materialized (
            -- If these are all, they spare the probes for the other entities.
            select h.entity_no from "fanout".queue_held h where h.instance = p_instance and h.due_at is not null limit 32
        ), first as materialized (
            -- MUST be locked: the transaction that settles it releases the next item, and has to see the moved ones.
            select e.entity_no
              from (select distinct l.entity_no from line l
                     where (select count(*) from sample) = 32 or l.entity_no in (select s.entity_no from sample s)) e
             cross join lateral (select k.no from "fanout".queue_held k
                                  where k.instance = p_instance and k.entity_no = e.entity_no and k.state <> 'DEAD'
                                  order by k.no limit 1) n
             cross join lateral (select from "fanout".queue_held k
                                  where k.instance = p_instance and k.no = n.no and k.state || '' in ('WAITING', 'IN_FLIGHT')
                                    for no key update skip locked) h
        ), dead as materialized (
            select b.entity_no from line l
             cross join lateral (select k.entity_no from "fanout".queue_held k
                                  where k.instance = p_instance and k.entity_no = l.entity_no
                                    and k.holds_entity and k.retryable_attempt = k.attempts
                                    for no key update skip locked) b
             where v_holds
        ), gone as (
            delete from "fanout".queue_item q
             where q.ctid = any (array(select i.place from "fanout".items_by_number(p_instance,
                   array(select l.no from line l where l.entity_no in (select f.entity_no from first f union all select d.entity_no from dead d))) i))
            returning q.*
        )
        insert into "fanout".queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant)
        select g.instance, g.no, g.entity_no, g.version, g.enqueued_at, 0, 0, 'BEHIND', g.tenant from gone g;
        get diagnostics v_count = row_count;
        exit when v_count <= 3 * v_room;
    end loop;

    -- 4. Claim new items. A FIFO instance skips entities that are in flight or held, and looks further if it finds nothing near.
    foreach v_far in array case v_line.policy when 'FIFO' then array[100, 10000] else array[100] end loop
        return query
        with line as materialized (
            select q.no, q.entity_no, q.version, q.no in (select unnest(v_flight.items)) as flies
              from "fanout".next_items(p_instance, v_line.policy, v_flight.floor, pg_catalog.random(),
                                        pg_catalog.cardinality(v_flight.items) + 4 * v_room + v_far) q
        ), free as materialized (
            select l.no, l.entity_no, l.version
              from line l
             where not l.flies
               and (v_line.policy <> 'FIFO'
                    or l.entity_no not in (select unnest(v_busy))
                       and not exists (select from "fanout".queue_held h
                                        where h.instance = p_instance and h.entity_no = l.entity_no and h.state <> 'DEAD' offset 0)
                       and not (v_holds and exists (select from "fanout".holding_items(p_instance, l.entity_no) offset 0)))
             limit v_room
        ), gone as (
            delete from "fanout".queue_flight f
             where f.instance = p_instance and f.step = v_flight.step and exists (select from free)
            returning f.step
        ), flies as (
            select t.no, coalesce(v_flight.until[t.nth], v_flight.until[1]) as until, coalesce(v_flight.holders[t.nth], v_flight.holders[1], 0) as holder
              from unnest(v_flight.items) with ordinality t (no, nth)
             where exists (select from "fanout".queue_item q where q.instance = p_instance and q.no = t.no offset 0)
            union all
            select f.no, now() + p_lease, p_holder from free f
        ), added as (
            insert into "fanout".queue_flight (instance, step, floor, items, until, holders)
            select p_instance, g.step + 1, case v_line.policy when 'FIFO' then (select min(l.no) from line l) else 0 end,
                   (select pg_catalog.array_agg(f.no order by f.no) from flies f) || case when v_holds then array["fanout".no_bulk_claims()] end,
                   (select pg_catalog.array_agg(f.until order by f.no) from flies f), (select pg_catalog.array_agg(f.holder order by f.no) from flies f)
              from gone g
        )
        select p_instance, f.no, 1, f.entity_no, f.version, 0, false, interval '0' from free f;
        exit when found;
    end loop;
end
$$;

CREATE FUNCTION fanout.claim_instances(p_instances bigint[], p_most integer, p_lease interval, p_attempts integer, p_kind text, p_age interval, p_holder bigint DEFAULT 0, OUT instance bigint, OUT no bigint, OUT attempt integer, OUT entity_no bigint, OUT version bigint, OUT failures integer, OUT suspect boolean, OUT early interval) RETURNS SETOF record
    LANGUAGE plpgsql
    AS $$
declare
    v_instance bigint;
    v_room     integer := p_most;
    v_count    integer;
begin
    foreach v_instance in array p_instances loop
        return query select * from "fanout".claim_instance(v_instance, v_room, p_lease, p_attempts, p_kind, p_age, p_holder);
        get diagnostics v_count = row_count;
        v_room := v_room - v_count;
        exit when v_room <= 0;
    end loop;
end
$$;

CREATE FUNCTION fanout.clear_entity_causes(p_entities bigint[], p_sweep boolean, p_grace interval, p_limit integer) RETURNS bigint
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
    c_erased constant text := 'erased';
    v_counter   "fanout".erasure_counter;
    v_instances bigint[];
    v_entities  bigint[];
    v_children  integer[];
    v_rows      bigint;
    v_changed   bigint := 0;
begin
    select c.* into v_counter from "fanout".erasure_counter c;
    if not found then
        return 0;
    end if;

    -- Filter functions never see erased events, so a block that begins with one has an older cause.
    select pg_catalog.array_agg(s.instance), pg_catalog.array_agg(s.entity_no) into v_instances, v_entities
      from (select b.instance, b.entity_no
              from pg_catalog.unnest(p_entities) n (entity_no)
             cross join lateral (select o.* from "fanout".erasure o where o.entity_no = n.entity_no limit 1) r
             cross join lateral (select o.* from "fanout".queue_block o where o.entity_no = r.entity_no and o.tenant = r.tenant offset 0) b
             where (b.cause <> c_erased or b.parked)
               and coalesce((select min(u.version) from "fanout".queue_undecided u
                              where u.instance = b.instance and u.entity_no = b.entity_no), 0) <= r.version
             limit p_limit) s;
    if v_instances is not null then
        perform from "fanout".queue q
          where q.no in (select i.queue from "fanout".queue_instance i where i.no = any (v_instances))
          order by q.no for no key update;
        perform from "fanout".queue_instance i where i.no = any (v_instances) order by i.no for no key update;
        update "fanout".queue_block b set cause = c_erased, parked = false
          from unnest(v_instances, v_entities) s (instance, entity_no)
         where b.instance = s.instance and b.entity_no = s.entity_no;
        get diagnostics v_changed = row_count;
        -- The partitions' owners reload the blocks of an instance that has changed.
        update "fanout".queue_instance i set change = pg_catalog.nextval('"fanout".queue_change') where i.no = any (v_instances);
    end if;

    -- The primary key begins with the attachment, so an entity takes one probe for each attachment that has parked any.
    with recursive child (no) as (
        select min(p.attachment) from "fanout".parked_entity p
        union all
        select (select min(p.attachment) from "fanout".parked_entity p where p.attachment > c.no) from child c where c.no is not null
    )
    select pg_catalog.array_agg(c.no) into v_children from child c where c.no is not null;

    -- Counting the request keeps a redelivery that is running from clearing it. A pending discard stays: the rest follows it.
    update "fanout".parked_entity p
       set cause = c_erased, wish = coalesce(p.wish, 'REQUEUE'), wish_up_to = coalesce(p.wish_up_to, p.version),
           asks = p.asks + 1, asked_at = coalesce(p.asked_at, pg_catalog.clock_timestamp())
     where p.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from "fanout".erasure o where o.entity_no = n.entity_no limit 1) r
            cross join pg_catalog.unnest(v_children) c (no)
            cross join lateral (select b.ctid from "fanout".parked_entity b
                                 where b.attachment = c.no and b.entity_no = r.entity_no
                                   and b.cause <> c_erased and b.version < r.version and b.last_tried_at < r.erased_at + p_grace
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- The event is now a tombstone, which the handler MUST get although the event had used up its attempts.
    update "fanout".parked_entity p set summary = null, event_attempts = 0
     where p.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from "fanout".erasure o where o.entity_no = n.entity_no limit 1) r
            cross join pg_catalog.unnest(v_children) c (no)
            cross join lateral (select b.ctid from "fanout".parked_entity b
                                 where b.attachment = c.no and b.entity_no = r.entity_no
                                   and b.event_version < r.version
                                   and (b.summary is not null
                                        or b.event_attempts > 0 and b.attachment in (select a.no from "fanout".attachment a where a.max_attempts > 0))
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    update "fanout".queue_held h set cause = c_erased
     where h.ctid = any (array(
           select k.ctid from pg_catalog.unnest(p_entities) n (entity_no)
            cross join lateral (select o.* from "fanout".erasure o where o.entity_no = n.entity_no limit 1) r
            cross join lateral (select b.ctid from "fanout".queue_held b
                                 where b.entity_no = r.entity_no and b.tenant = r.tenant
                                   and b.cause <> c_erased and b.version < r.version
                                   for no key update skip locked) k
            limit p_limit));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- These causes name no entity, so all are overwritten, up to and including the first run after the grace period.
    if v_counter.cleared_at < v_counter.erased_at + p_grace then
        -- The prefix is how HandlerOutageStatusStore recognizes a starved queue.
        update "fanout".failure f set cause = case when f.cause like 'starved: %' then 'starved: ' else '' end || c_erased
         where f.ctid = any (array(select b.ctid from "fanout".failure b where b.cause not in (c_erased, 'starved: ' || c_erased)
                                      for no key update skip locked));
        update "fanout".queue_behind k set cause = c_erased
         where k.ctid = any (array(
               select b.ctid from "fanout".queue_behind b
                cross join lateral (select i.tenant from "fanout".queue_instance i where i.no = b.instance limit 1) i
                cross join lateral (select from "fanout".erasure r
                                     where r.tenant = i.tenant and r.erased_at > v_counter.cleared_at - p_grace limit 1) r
                where b.cause <> c_erased
                  for no key update of b skip locked));
        -- A drill's findings hold only entity ids.
        update "fanout".rebuild r set cause = c_erased
         where r.ctid = any (array(select b.ctid from "fanout".rebuild b
                                    where b.cause <> c_erased and b.cause !~ '^[0-9,]+ of [0-9,]+ entities differ'
                                      for no key update skip locked));
        -- MUST NOT advance for a single entity: sweep-erased-timers.sql would then pass over the other erasures.
        update "fanout".erasure_counter c set cleared_at = pg_catalog.now()
         where p_sweep and c.ctid = (select b.ctid from "fanout".erasure_counter b for no key update skip locked);
    end if;
    return v_changed;
end
$$;

CREATE FUNCTION fanout.clear_erased_causes(p_grace interval, p_limit integer) RETURNS bigint
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
    c_erased constant text := 'erased';
    v_counter   "fanout".erasure_counter;
    v_instances bigint[];
    v_entities  bigint[];
    v_rows      bigint;
    v_changed   bigint := 0;
begin
    select c.* into v_counter from "fanout".erasure_counter c;
    if not found then
        return 0;
    end if;

    -- Filter functions never see erased events, so a block that begins with one has an older cause.
    select pg_catalog.array_agg(s.instance), pg_catalog.array_agg(s.entity_no) into v_instances, v_entities
      from (select b.instance, b.entity_no
              from "fanout".queue_block b
             cross join lateral (select r.version from "fanout".erasure r where r.entity_no = b.entity_no limit 1) r
             where (b.cause <> c_erased or b.parked)
               and coalesce((select min(u.version) from "fanout".queue_undecided u
                              where u.instance = b.instance and u.entity_no = b.entity_no), 0) <= r.version
             limit p_limit) s;
    if v_instances is not null then
        perform from "fanout".queue q
          where q.no in (select i.queue from "fanout".queue_instance i where i.no = any (v_instances))
          order by q.no for no key update;
        perform from "fanout".queue_instance i where i.no = any (v_instances) order by i.no for no key update;
        update "fanout".queue_block b set cause = c_erased, parked = false
          from unnest(v_instances, v_entities) s (instance, entity_no)
         where b.instance = s.instance and b.entity_no = s.entity_no;
        get diagnostics v_changed = row_count;
        -- The partitions' owners reload the blocks of an instance that has changed.
        update "fanout".queue_instance i set change = pg_catalog.nextval('"fanout".queue_change') where i.no = any (v_instances);
    end if;

    -- Counting the request keeps a redelivery that is running from clearing it. A pending discard stays: the rest follows it.
    update "fanout".parked_entity p
       set cause = c_erased, wish = coalesce(p.wish, 'REQUEUE'), wish_up_to = coalesce(p.wish_up_to, p.version),
           asks = p.asks + 1, asked_at = coalesce(p.asked_at, pg_catalog.clock_timestamp())
     where p.ctid = any (array(
           select b.ctid from "fanout".parked_entity b
            cross join lateral (select r.version, r.erased_at from "fanout".erasure r where r.entity_no = b.entity_no limit 1) r
            where b.cause <> c_erased and b.version < r.version and b.last_tried_at < r.erased_at + p_grace
            limit p_limit for no key update of b skip locked));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- The event is now a tombstone, which the handler MUST get although the event had used up its attempts.
    update "fanout".parked_entity p set summary = null, event_attempts = 0
     where p.ctid = any (array(
           select b.ctid from "fanout".parked_entity b
            cross join lateral (select r.version from "fanout".erasure r where r.entity_no = b.entity_no limit 1) r
            where b.event_version < r.version
              and (b.summary is not null
                   or b.event_attempts > 0 and b.attachment in (select a.no from "fanout".attachment a where a.max_attempts > 0))
            limit p_limit for no key update of b skip locked));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    update "fanout".queue_held h set cause = c_erased
     where h.ctid = any (array(
           select b.ctid from "fanout".queue_held b
            cross join lateral (select r.version from "fanout".erasure r where r.entity_no = b.entity_no limit 1) r
            where b.cause <> c_erased and b.version < r.version
            limit p_limit for no key update of b skip locked));
    get diagnostics v_rows = row_count;
    v_changed := v_changed + v_rows;

    -- These causes name no entity, so all are overwritten, up to and including the first run after the grace period.
    if v_counter.cleared_at < v_counter.erased_at + p_grace then
        -- The prefix is how HandlerOutageStatusStore recognizes a starved queue.
        update "fanout".failure f set cause = case when f.cause like 'starved: %' then 'starved: ' else '' end || c_erased
         where f.ctid = any (array(select b.ctid from "fanout".failure b where b.cause not in (c_erased, 'starved: ' || c_erased)
                                      for no key update skip locked));
        update "fanout".queue_behind k set cause = c_erased
         where k.ctid = any (array(
               select b.ctid from "fanout".queue_behind b
                cross join lateral (select i.tenant from "fanout".queue_instance i where i.no = b.instance limit 1) i
                cross join lateral (select from "fanout".erasure r
                                     where r.tenant = i.tenant and r.erased_at > v_counter.cleared_at - p_grace limit 1) r
                where b.cause <> c_erased
                  for no key update of b skip locked));
        -- A drill's findings hold only entity ids.
        update "fanout".rebuild r set cause = c_erased
         where r.ctid = any (array(select b.ctid from "fanout".rebuild b
                                    where b.cause <> c_erased and b.cause !~ '^[0-9,]+ of [0-9,]+ entities differ'
                                      for no key update skip locked));
        update "fanout".erasure_counter c set cleared_at = pg_catalog.now()
         where c.ctid = (select b.ctid from "fanout".erasure_counter b for no key update skip locked);
    end if;
    return v_changed;
end
$$;

CREATE FUNCTION fanout.code_key(p_cause text) RETURNS bigint
    LANGUAGE plpgsql IMMUTABLE STRICT
    AS $$
begin
    return (select coalesce(pg_catalog.hashtextextended(pg_catalog.string_agg(m.code[1], ' '), 0), 0)
              from pg_catalog.regexp_matches(
                       pg_catalog.lower(pg_catalog.split_part(pg_catalog.left(p_cause, 1000), pg_catalog.chr(10), 1) collate "C"),
                       '(?:sql[ _]?state[^a-z0-9]{0,4}[0-9a-z]{5}'
                       '|(?:http(?:/[0-9.]+ )?|status|errno|ora-|(?:status|error|exit|response|result|reply)[ _-]?code)[^a-z0-9]{0,4}[0-9]{1,5}'
                       '|(?:(?:^|[^a-z])(?:code|smtp[a-z]*)|status|response|responded|answered|replied|tunnel failed, got'
                       '|(?:server|service|gateway|api|endpoint) returned)(?: was| is| with)?[^a-z0-9]{0,4}[45][0-9]{2}|error [45][0-9]{2}'
                       '|(?:^|[^0-9a-z_ #/=-] ?|(?:with|got|was|received|returned) )[45][0-9]{2}(?=] during | : [^a-z0-9]| +on [a-z]+ request|[ -][45][.][0-9]+[.]|[ :(-]{1,3}(?:bad.request'
                       '|unauthorized|payment.required|forbidden|not.found|method.not|not.acceptable|proxy.auth|request.time|conflict|gone'
                       '|length.required|precondition|(?:payload|content|request.entity|uri).too|unsupported.media|unprocessable|locked'
                       '|failed.dependency|too.many.requests|internal.server|not.implemented|bad.gateway|service.(?:temporarily.)?unavailable'
                       '|gateway.time|insufficient.storage|client error|server error)))(?![0-9a-z_])',
                       'g') m (code));
end
$$;

CREATE FUNCTION fanout.confirm_document_deletions(definition text) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
declare
    v_deletions bigint;
begin
    with released as (
        update "fanout".document_job j set confirmed = true, state = 'running', not_before = '-infinity'
         where j.definition = definition and j.state = 'held'
        returning j.deletions)
    select coalesce(sum(r.deletions), 0) into v_deletions from released r;
    perform "fanout".document_append(definition || '.refreshes', 'continue', '[]');
    return v_deletions;
end
$$;

CREATE FUNCTION fanout.current_set_size(p_stream fanout.stream) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $$
    select p_stream.partitions - "fanout".set_start(p_stream, pg_catalog.cardinality(p_stream.sealed_sets))
$$;

CREATE FUNCTION fanout.data_stamp() RETURNS text
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    AS $$
begin
    return (select pg_catalog.concat_ws('/', i.no, pg_catalog.date_part('epoch', i.began_at), o.database_oid, o.table_oid,
                                        pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()),
                                        (select c.transactions from "fanout".erasure_counter c where c.singleton))
              from (select n.no, n.began_at from "fanout".incarnation n order by n.no desc limit 1) i
             cross join "fanout".origin() o);
end
$$;

CREATE FUNCTION fanout.demand(p_met boolean, p_state text, p_otherwise text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
begin
    if p_met is not true then
        raise exception using errcode = p_state, message = p_otherwise;
    end if;
    return true;
end
$$;

CREATE FUNCTION fanout.document_append(p_stream text, p_type text, p_payload jsonb) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
    v_name   text collate pg_catalog."default" := p_stream;
    v_slot   integer := pg_catalog.pg_backend_pid() % 1024;
    v_stream "fanout".stream;
    v_key    bigint;
begin
    select s.* into v_stream from "fanout".stream s where s.name = v_name;
    if not found then
        return false;
    end if;
    loop
        if pg_catalog.pg_try_advisory_xact_lock(1717661284, v_slot) then
            exit when pg_catalog.current_setting('transaction_isolation') = 'read committed'
                   or pg_catalog.current_setting('fanout.document_slot', true) = '"fanout"' || v_slot::text;
            -- The setting limits a transaction to one of these subtransactions.
            begin
                insert into "fanout".entity as e (version, tenant, type, id, deleted)
                values (0, 'fanout.documents', 'fanout.changes', v_slot::text, false)
                on conflict (tenant, type, id) do update set version = e.version;
                perform pg_catalog.set_config('fanout.document_slot', '"fanout"' || v_slot::text, true);
                exit;
            exception when serialization_failure then
                -- A serializable transaction that is doomed for its own reasons fails on every entity.
                if v_slot > pg_catalog.pg_backend_pid() % 1024 + 256 then
                    raise;
                end if;
            end;
        end if;
        v_slot := v_slot + 1;
    end loop;

    -- PREPARE TRANSACTION refuses a transaction that has notified. Where it is enabled, the relay's next poll finds the event.
    if pg_catalog.current_setting('max_prepared_transactions') = '0' then
        v_key := "fanout".wake_key(v_stream.lane);
    end if;
    with changed as (
        insert into "fanout".entity as e (version, tenant, type, id, deleted)
        values (1, 'fanout.documents', 'fanout.changes', v_slot::text, false)
        on conflict (tenant, type, id) do update set version = e.version + 1, deleted = false
        returning e.no, e.version
    ), written as (
        insert into "fanout".event (entity_no, version, id, size, type, deleted, streams, payload)
        select c.no, c.version, pg_catalog.gen_random_uuid(), pg_catalog.octet_length(p_payload::text), p_type, false,
               array[v_stream.no], p_payload
          from changed c
        returning seq
    )
    insert into "fanout".outbox (id, event_seq, lane, stream, partition)
    select "fanout".outbox_id(v_stream.lane), w.seq, v_stream.lane, v_stream.no, "fanout".document_partition(v_stream, v_slot)
      from written w;
    v_name := "fanout".wake(v_key, 'fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex(v_key), 16, '0'), false);
    return true;
end
$$;

CREATE FUNCTION fanout.document_can_record(p_role oid) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select pg_catalog.has_schema_privilege(r.oid, c.relnamespace, 'usage')
       and pg_catalog.has_table_privilege(r.oid, c.oid, 'insert')
       and (select count(distinct f.proname) = 4 from pg_catalog.pg_proc f
             where f.pronamespace = c.relnamespace and f.proname in ('document_changed', 'document_wake_key', 'wake_keys', 'wake_key')
               and pg_catalog.has_function_privilege(r.oid, f.oid, 'execute'))
       and (not c.relrowsecurity or r.rolsuper or r.rolbypassrls
            or not c.relforcerowsecurity and pg_catalog.pg_has_role(r.oid, c.relowner, 'usage'))
      from pg_catalog.pg_class c, pg_catalog.pg_roles r
     where c.oid = pg_catalog.to_regclass('"fanout".document_change') and r.oid = p_role
$$;

CREATE FUNCTION fanout.document_change_ranges(p_definition text) RETURNS TABLE(low bigint, low_at timestamp with time zone, high bigint)
    LANGUAGE plpgsql STABLE ROWS 1
    AS $$
declare
    v_frontier record;
begin
    select f.*, f.xmin = f.writer as valid into v_frontier
      from "fanout".document_frontier f where f.definition = p_definition order by f.step desc limit 1;
    foreach low in array case when v_frontier.valid then v_frontier.open_xids || v_frontier.mark else '{0}' end loop
        low_at := case when low = v_frontier.last_xid then v_frontier.last_at else '-infinity' end;
        high := case when v_frontier.valid and low < v_frontier.mark then low else 9223372036854775807 end;
        return next;
    end loop;
end
$$;

CREATE FUNCTION fanout.document_changed(p_definition text, p_dependency text, p_keys text[]) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
begin
    if not pg_catalog.has_table_privilege('"fanout".document_change'::pg_catalog.regclass, 'insert')
       or pg_catalog.row_security_active('"fanout".document_change'::pg_catalog.regclass) then
        return false; -- The write must not fail. document_trigger_fault reports the missing privilege.
    elsif pg_catalog.cardinality(p_keys) <= 1000 then
        insert into "fanout".document_change (definition, dependency, keys) values (p_definition, p_dependency, p_keys);
    elsif pg_catalog.cardinality(p_keys) > 500000 then
        insert into "fanout".document_change (definition, dependency, keys) values (p_definition, 'all', '{}');
    else
        insert into "fanout".document_change (definition, dependency, keys)
        select p_definition, p_dependency, pg_catalog.array_agg(k.key)
          from pg_catalog.unnest(p_keys) with ordinality k (key, n)
         group by (k.n - 1) / 1000;
    end if;
    -- PREPARE TRANSACTION refuses a transaction that has notified. A busy resolver holds the lock and polls, as in wake().
    -- The channel MUST equal ChannelNames.changed.
    return case
        when pg_catalog.current_setting('max_prepared_transactions') <> '0' then true
        when not pg_catalog.pg_try_advisory_lock_shared("fanout".document_wake_key(p_definition)) then true
        when pg_catalog.pg_advisory_unlock_shared("fanout".document_wake_key(p_definition)) then
            pg_catalog.pg_notify('fanout_changed_' || pg_catalog.lpad(pg_catalog.to_hex(("fanout".wake_keys())[1]), 16, '0'),
                                 p_definition) is not null
    end;
end
$$;

CREATE FUNCTION fanout.document_collapse_changes() RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
declare
    v_definition text;
    v_taken      record;
begin
    for v_definition in
        select d.definition
          from "fanout".document_change_definitions d
         cross join lateral "fanout".document_unresolved(d.definition, 100001) u
         where u.changes > 100000 and u.since < pg_catalog.clock_timestamp() - interval '5 minutes'
            or u.changes > 1 and u.since < pg_catalog.clock_timestamp() - interval '1 day'
    loop
        perform from "fanout".document_definition d where d.name = v_definition for update skip locked;
        continue when not found and exists (select from "fanout".document_definition d where d.name = v_definition);
        select min(t.written_at) as since, bool_or(t.more) as more into v_taken
          from "fanout".document_take_changes(v_definition, 2147483647) t;
        insert into "fanout".document_change (definition, dependency, keys, written_at)
        select v_definition, 'unreadable', '{}', v_taken.since where v_taken.since is not null;
        if v_taken.more then
            return true;
        end if;
    end loop;
    insert into "fanout".problem (kind, subject, severity, cause, remedy, expires_at)
    select o.kind, o.definition, o.severity, o.cause, o.remedy, pg_catalog.clock_timestamp() + interval '3 minutes'
      from "fanout".document_orphans o
    on conflict (kind, subject) do update set expires_at = excluded.expires_at;
    return false;
end
$$;

CREATE FUNCTION fanout.document_evaluate_condition(p_definition text, p_condition text) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET row_security TO 'on'
    AS $_$
declare
    v_query  text;
    v_path   text;
    v_author regrole;
    v_ids    text[];
begin
    select d.id_query, d.id_query_path, to_regrole(quote_ident(d.id_query_author)) into v_query, v_path, v_author
      from "fanout".document_definition d
     where d.name = p_definition and d.id_query_fingerprint = d.fingerprint;
    if v_query is null or v_author is null then
        return null;
    end if;
    -- A policy could hide rows from the caller that the node sees. With row_security off, the query fails instead.
    perform set_config('row_security', (v_author = to_regrole(quote_ident(current_user)))::text, true);
    if pg_has_role(v_author, session_user, 'usage')
       or pg_has_role(v_author, (select c.relowner from pg_class c where c.oid = '"fanout".document_job'::regclass), 'usage') then
        return "fanout".document_matching_ids(v_query, v_path, p_condition);
    end if;
    if not has_database_privilege(current_database(), 'temporary')
       or not (pg_has_role(v_author, 'usage') or pg_has_role(v_author, current_user, 'usage'))
          and "fanout".document_reads_more_than(v_author) then
        raise warning using
            message = format('role %I cannot safely run the query of role %s, so the condition is not checked and all documents may be'
                             ' refreshed', current_user, v_author),
            hint = 'Pass ids => array(select id::text from ... where ...) instead.';
        return null;
    end if;
    create function pg_temp.fanout_matching_ids(text, text, text) returns text[] language sql security definer
        as 'select "fanout".document_matching_ids($1, $2, $3)';
    if pg_has_role(v_author, 'usage') then
        execute format('alter function pg_temp.fanout_matching_ids owner to %s', v_author);
    end if;
    execute 'select pg_temp.fanout_matching_ids($1, $2, $3)' into v_ids using v_query, v_path, p_condition;
    drop function pg_temp.fanout_matching_ids;
    return v_ids;
end
$_$;

CREATE FUNCTION fanout.document_held_ids(p_definition text) RETURNS SETOF text
    LANGUAGE sql STABLE
    AS $$
    select pg_catalog.unnest(p.ids)
      from "fanout".document_job j
      join "fanout".document_page p on p.job = j.no
     where j.definition = p_definition and j.state = 'held'
    union all
    select pg_catalog.unnest(d.cancelled_deletions) from "fanout".document_definition d where d.name = p_definition
$$;

CREATE FUNCTION fanout.document_matching_ids(p_query text, p_path text, p_condition text) RETURNS text[]
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET "TimeZone" TO 'UTC'
    SET "DateStyle" TO 'ISO'
    AS $$
declare
    v_query  text := format(E'select array(%s and (%s\n))', p_query, p_condition);
    v_cursor refcursor;
    v_ids    text[];
begin
    perform set_config('transaction_read_only', 'on', true), set_config('search_path', p_path, true);
    open v_cursor for execute v_query;
    fetch v_cursor into v_ids;
    raise sqlstate 'FN000';
exception when sqlstate 'FN000' then
    return coalesce(array_remove(v_ids, null), '{}');
end
$$;

CREATE FUNCTION fanout.document_partition(p_stream fanout.stream, p_slot integer) RETURNS integer
    LANGUAGE plpgsql STABLE
    AS $$
begin
    if p_stream.partitions = 1 and p_stream.sealed_sets = '{}' then
        return 0;
    end if;
    return "fanout".append_partition(p_stream, 'fanout.documents', 'fanout.changes', p_slot::text);
end
$$;

CREATE FUNCTION fanout.document_publish(p_definition text, p_requested text[], p_may_delete boolean, p_force boolean, p_streams integer[], p_wake text, p_ids text[], p_tenants text[], p_digests text[], p_sizes integer[], p_documents jsonb[]) RETURNS TABLE(action text, ids text[], id text, tenant text, digest text)
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
#variable_conflict use_column
declare
    -- One element per event. The row is an index of the loaded arrays, and null for a tombstone.
    v_ids      text[];
    v_tenants  text[];
    v_rows     integer[];
    v_entities bigint[];
    v_versions bigint[];
    v_seqs     bigint[];
    v_placed   integer[];
    v_removed  text[];
    v_deferred text[];
    v_stream   "fanout".stream;
    v_key      bigint;
    v_notified boolean;
begin
    if pg_catalog.cardinality(p_ids) > 1 then
        if exists (select from pg_catalog.unnest(p_ids) i (id) group by i.id collate "C" having count(*) > 1) then
            raise cardinality_violation using message = 'the query returns several rows with this id; aggregate them';
        end if;
    end if;
    if pg_catalog.array_position(p_tenants, null) is not null then
        raise null_value_not_allowed using message = 'the tenant is null; give the row a tenant, or exclude it from the query';
    end if;

    with compared as materialized (
        select i.id, i.n, k.tenant as stored_tenant, k.digest as stored_digest,
               p_digests[i.n] is null as absent, p_tenants[i.n] is distinct from k.tenant as moved,
               p_digests[i.n] is null and k.tenant is not null and not p_may_delete as deferred
          from (select coalesce(l.id, r.id) as id, l.n::integer
                  from pg_catalog.unnest(p_ids) with ordinality l (id, n)
                  full join pg_catalog.unnest(p_requested) r (id) on r.id = l.id) i
          left join lateral (select d.tenant, (select e.state #>> '{}' from "fanout".entity e
                                                where e.tenant = d.tenant and e.type = p_definition and e.id = i.id) as digest
                               from "fanout".document_id d
                              where d.definition = p_definition and d.id = i.id limit 1) k on true
    )
    select e.*, d.* into v_ids, v_tenants, v_rows, v_placed, v_removed, v_deferred
      from (select array_agg(s.id), array_agg(s.tenant), array_agg(s.n)
              from (select * from (select c.id, p_tenants[c.n] as tenant, c.n from compared c
                                    where not c.absent and (p_force or c.moved or p_digests[c.n] is distinct from c.stored_digest)
                                   union all
                                   -- An erased document has no digest, and already has its tombstone.
                                   select c.id, c.stored_tenant, null from compared c
                                    where c.stored_digest is not null and (c.absent or c.moved) and not c.deferred) u
                     order by u.tenant collate "C", u.id collate "C") s) e,
           (select array_agg(c.n) filter (where c.moved and not c.absent),
                   array_agg(c.id) filter (where c.stored_tenant is not null and (c.absent or c.moved) and not c.deferred),
                   array_agg(c.id) filter (where c.deferred)
              from compared c) d;

    if v_removed is not null then
        delete from "fanout".document_id d where d.definition = p_definition and d.id = any (v_removed);
    end if;
    if v_placed is not null then
        insert into "fanout".document_id (definition, id, tenant)
        select p_definition, p_ids[n], p_tenants[n] from pg_catalog.unnest(v_placed) n;
    end if;
    if pg_catalog.cardinality(v_placed) is distinct from pg_catalog.cardinality(v_removed) then
        update "fanout".document_definition d
           set documents = d.documents + coalesce(pg_catalog.cardinality(v_placed), 0) - coalesce(pg_catalog.cardinality(v_removed), 0)
         where d.name = p_definition;
    end if;
    if exists (select from "fanout".document_failure f where f.definition = p_definition) then
        delete from "fanout".document_failure f
         where f.definition = p_definition
           and f.id_hash = any (array(select pg_catalog.sha256(pg_catalog.convert_to(i, 'UTF8'))
                                        from pg_catalog.unnest(p_requested || p_ids) i));
    end if;
    if v_deferred is not null then
        return query select 'deferred', v_deferred, null::text, null::text, null::text;
    end if;

    if p_streams is null or p_documents is null or pg_catalog.array_position(p_documents, null) is not null then
        return query
        select case when e.n is null then 'delete' else 'save' end, null::text[], e.id, e.tenant, p_digests[e.n]
          from unnest(v_ids, v_tenants, v_rows) e (id, tenant, n)
         where p_streams is null or e.n is not null and p_documents[e.n] is null;
        select array_agg(e.id), array_agg(e.tenant), array_agg(e.n) into v_ids, v_tenants, v_rows
          from unnest(v_ids, v_tenants, v_rows) e (id, tenant, n)
         where p_streams is not null and (e.n is null or p_documents[e.n] is not null);
    end if;
    if v_ids is null then
        return;
    end if;

    -- An INSERT returns its rows in the order in which it receives them, so the arrays stay aligned.
    -- A batch of new documents usually has no entities yet, and a plain INSERT is cheaper than the upsert.
    if pg_catalog.cardinality(v_ids) >= 16 and pg_catalog.cardinality(v_placed) >= pg_catalog.cardinality(v_ids) and v_removed is null then
        begin
            with created as (
                insert into "fanout".entity (version, tenant, type, id, deleted, state)
                select 1, v_tenants[i], p_definition, v_ids[i], false, pg_catalog.to_jsonb(p_digests[v_rows[i]])
                  from pg_catalog.generate_series(1, pg_catalog.cardinality(v_ids)) i
                returning no, version
            )
            select array_agg(c.no), array_agg(c.version) into v_entities, v_versions from created c;
        exception when unique_violation then
            v_entities := null;
        end;
    end if;
    if v_entities is null then
        with changed as (
            insert into "fanout".entity as e (version, tenant, type, id, deleted, state)
            select 1, v_tenants[i], p_definition, v_ids[i], v_rows[i] is null, pg_catalog.to_jsonb(p_digests[v_rows[i]])
              from pg_catalog.generate_series(1, pg_catalog.cardinality(v_ids)) i
            on conflict (tenant, type, id) do update set version = e.version + 1, deleted = excluded.deleted, state = excluded.state
            returning e.no, e.version
        )
        select array_agg(c.no), array_agg(c.version) into v_entities, v_versions from changed c;
    end if;
    with written as (
        insert into "fanout".event (entity_no, version, id, size, type, deleted, streams, payload)
        select v_entities[i], v_versions[i], pg_catalog.gen_random_uuid(), coalesce(p_sizes[v_rows[i]], 4),
               p_definition || case when v_rows[i] is null then '.deleted' else '.saved' end, v_rows[i] is null, p_streams,
               coalesce(p_documents[v_rows[i]], 'null')
          from pg_catalog.generate_series(1, pg_catalog.cardinality(v_ids)) i
        returning seq
    )
    select array_agg(w.seq) into v_seqs from written w;

    for v_stream in select s.* from "fanout".stream s where s.no = any (p_streams) loop
        insert into "fanout".outbox (id, event_seq, lane, stream, partition)
        select "fanout".outbox_id(v_stream.lane), w.seq, v_stream.lane, v_stream.no,
               case when v_stream.partitions = 1 then 0
                    else "fanout".append_partition(v_stream, v_tenants[w.i], p_definition, v_ids[w.i]) end
          from pg_catalog.unnest(v_seqs) with ordinality w (seq, i);
        v_key := case when p_wake <> 'NEVER' then ("fanout".wake_keys())[v_stream.lane + 1] end;
        v_notified := "fanout".wake(v_key, 'fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex(v_key), 16, '0'), p_wake = 'ALWAYS');
    end loop;
    return query select 'appended', v_ids, null::text, null::text, null::text;
end
$$;

CREATE FUNCTION fanout.document_reads_more_than(p_role oid) RETURNS boolean
    LANGUAGE sql STABLE
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
    select exists (select from pg_class c
                    where c.relkind in ('r', 'p', 'v', 'm', 'f', 'S') and c.relpersistence <> 't'
                      and has_table_privilege(c.oid, 'select') and has_schema_privilege(c.relnamespace, 'usage')
                      and (c.relrowsecurity or not has_table_privilege(p_role, c.oid, 'select')
                           or not has_schema_privilege(p_role, c.relnamespace, 'usage')))
        or exists (select from pg_attribute a
                    where a.attacl is not null and has_column_privilege(a.attrelid, a.attnum, 'select')
                      and not has_column_privilege(p_role, a.attrelid, a.attnum, 'select'))
        or exists (select from pg_proc f
                    where has_function_privilege(f.oid, 'execute') and has_schema_privilege(f.pronamespace, 'usage')
                      and not (has_function_privilege(p_role, f.oid, 'execute') and has_schema_privilege(p_role, f.pronamespace, 'usage')))
        or exists (select from pg_roles r
                    where r.rolname ^@ 'pg_' and pg_has_role(r.oid, 'usage') and not pg_has_role(p_role, r.oid, 'usage'))
$$;

CREATE FUNCTION fanout.document_record_author() RETURNS trigger
    LANGUAGE plpgsql
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
    if tg_table_name = 'document_job' then
        if pg_has_role(to_regrole(quote_ident(new.condition_author)), 'usage') is not true then
            new.condition_author := current_user;
        end if;
    elsif pg_has_role(to_regrole(quote_ident(new.id_query_author)), 'usage') is not true then
        new.id_query := null;
    end if;
    return new;
end
$$;

CREATE FUNCTION fanout.document_state(p_definition text, p_ids text[]) RETURNS TABLE(id text, tenant text, digest text, failing boolean)
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    v_failures boolean := exists (select from "fanout".document_failure f where f.definition = p_definition);
begin
    return query
    select i.id, d.tenant, e.state #>> '{}',
           v_failures and (select true from "fanout".document_failure f
                            where f.definition = p_definition
                              and f.id_hash = pg_catalog.sha256(pg_catalog.convert_to(i.id, 'UTF8'))) is not null
      from pg_catalog.unnest(p_ids) i (id)
      left join lateral (select k.tenant from "fanout".document_id k
                          where k.definition = p_definition and k.id = i.id limit 1) d on true
      left join lateral (select n.state from "fanout".entity n
                          where n.tenant = d.tenant and n.type = p_definition and n.id = i.id limit 1) e on true;
end
$$;

CREATE FUNCTION fanout.document_take_changes(p_definition text, p_page integer) RETURNS TABLE(dependency text, keys text[], written_at timestamp with time zone, more boolean)
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
    v_snapshot pg_catalog.txid_snapshot;
    v_range    record;
    v_change   record;
    v_rows     tid[] := '{}';
    v_keys     integer := 0;
    v_paged    integer := 0;
    v_xid_keys integer := 0;
    v_last_xid bigint;
    v_last_at  timestamptz;
    v_full     boolean := false;
    v_mark     bigint;
    v_open     bigint[] := '{}';
begin
    -- The caller locks this row to publish. Locking it first keeps two callers from deadlocking over the changes. With a
    -- lock timeout, the caller would lose its place and could starve behind the pages of a refresh.
    perform from "fanout".document_definition d where d.name = p_definition for update;
    v_snapshot := pg_catalog.txid_current_snapshot();
    v_mark := pg_catalog.txid_snapshot_xmax(v_snapshot);
    for v_range in select * from "fanout".document_change_ranges(p_definition) loop
        for v_change in
            select k.ctid, k.xid, k.written_at, pg_catalog.cardinality(k.keys) as size
              from "fanout".document_change k
             where not v_full and k.definition = p_definition
               and (k.xid, k.written_at) >= (v_range.low, v_range.low_at) and k.xid <= v_range.high
             order by k.xid, k.written_at
        loop
            if v_change.xid <> v_last_xid then
                v_paged := v_paged + least(v_xid_keys, 100);
                v_xid_keys := 0;
            end if;
            v_full := v_paged >= p_page or v_keys >= 50000 or pg_catalog.cardinality(v_rows) >= 10000;
            exit when v_full;
            v_rows := pg_catalog.array_append(v_rows, v_change.ctid);
            v_keys := v_keys + v_change.size;
            v_xid_keys := v_xid_keys + v_change.size;
            v_last_xid := v_change.xid;
            v_last_at := v_change.written_at;
        end loop;
        if v_full and v_range.low = v_range.high then
            v_open := v_open || v_range.low;
        elsif v_full then
            v_mark := least(v_mark, greatest(v_range.low, v_last_xid));
        end if;
    end loop;
    if v_last_xid is null then
        return;
    end if;

    -- A snapshot does not list its own transaction, in which a loader may still change a watched table. A restored change can carry
    -- the id of a transaction that has yet to end, which must not be continued in the middle.
    with replaced as (
        delete from "fanout".document_frontier f
         where f.ctid = (select n.ctid from "fanout".document_frontier n where n.definition = p_definition order by n.step desc limit 1)
        returning f.step)
    insert into "fanout".document_frontier (definition, step, mark, open_xids, last_xid, last_at, writer)
    values (p_definition, coalesce((select r.step + 1 from replaced r), 0), v_mark,
            array(select distinct o.xid
                    from (select pg_catalog.unnest(v_open || pg_catalog.txid_current())
                          union all
                          select pg_catalog.txid_snapshot_xip(v_snapshot)) o (xid)
                   where o.xid < v_mark order by 1),
            v_last_xid, case when pg_catalog.txid_visible_in_snapshot(v_last_xid, v_snapshot) and v_last_xid <> pg_catalog.txid_current()
                             then v_last_at else '-infinity' end,
            pg_catalog.pg_current_xact_id()::xid);

    return query
    with taken as (delete from "fanout".document_change k where k.ctid = any (v_rows) returning k.*)
    select t.dependency, pg_catalog.array_remove(pg_catalog.array_agg(distinct u.key collate pg_catalog."C"), null),
           min(t.written_at), v_full
      from taken t
      left join lateral pg_catalog.unnest(t.keys) u (key) on true
     group by t.xid, t.dependency;
end
$$;

CREATE FUNCTION fanout.document_trigger_fault(p_schema text, p_table text, p_function text, p_marker text, p_triggers integer) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    select case
               when (select count(*) from pg_catalog.pg_trigger t where t.tgrelid = c.oid and t.tgfoid = f.oid) < p_triggers then 'missing'
               when pg_catalog.strpos(f.prosrc, p_marker) = 0 then 'outdated'
               when exists (select from pg_catalog.pg_trigger t where t.tgfoid = f.oid and t.tgenabled not in ('O', 'A')) then 'disabled'
               when not "fanout".document_can_record(f.proowner) then 'owned by a role that is not an appender'
           end
      from (select) one
      left join pg_catalog.pg_namespace n on n.nspname = p_schema
      left join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = p_table
      left join pg_catalog.pg_proc f on f.pronamespace = n.oid and f.proname = p_function and f.pronargs = 0
$$;

CREATE FUNCTION fanout.document_unresolved(p_definition text, p_limit integer, OUT changes bigint, OUT since timestamp with time zone) RETURNS record
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
begin
    select count(*), min(u.written_at) into changes, since
      from (select c.written_at
              from "fanout".document_change_ranges(p_definition) r
             cross join lateral (select k.written_at from "fanout".document_change k
                                  where k.definition = p_definition and (k.xid, k.written_at) >= (r.low, r.low_at) and k.xid <= r.high
                                  order by k.xid, k.written_at limit p_limit) c
             limit p_limit) u;
end
$$;

CREATE FUNCTION fanout.document_wake_key(p_definition text) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    select pg_catalog.hashtextextended(p_definition collate pg_catalog."C", ("fanout".wake_keys())[1])
$$;

CREATE FUNCTION fanout.elements(p_array anyarray) RETURNS SETOF anyelement
    LANGUAGE sql IMMUTABLE STRICT ROWS 1
    AS $$
    select pg_catalog.unnest(p_array)
$$;

CREATE FUNCTION fanout.emit(entity_type text, entity_id text, event_type text DEFAULT NULL::text, payload jsonb DEFAULT NULL::jsonb, tenant text DEFAULT 'default'::text, headers jsonb DEFAULT NULL::jsonb, expected_version bigint DEFAULT NULL::bigint, source_version bigint DEFAULT NULL::bigint, idempotency_key text DEFAULT NULL::text, state jsonb DEFAULT NULL::jsonb, deleted boolean DEFAULT false, streams text[] DEFAULT NULL::text[], history_only boolean DEFAULT false, payload_bytes integer DEFAULT NULL::integer, wake boolean DEFAULT true) RETURNS bigint
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
#variable_conflict use_column
declare
    v_joined     text collate pg_catalog."C" := tenant || entity_type || entity_id || event_type;
    v_payload    text collate pg_catalog."default" := coalesce(payload, 'null')::text;
    v_event_type text collate pg_catalog."default";
    v_checked    text;
    v_names      text[] collate pg_catalog."default";
    v_stream     "fanout".stream;
    v_count      integer := 0;
    v_lane       integer;
    v_partition  integer;
    v_lanes      integer[];
    v_streams    integer[];
    v_partitions integer[];
    v_version    bigint;
    v_notified   boolean;
    v_result     "fanout".appended;
begin
    -- Printable ASCII names that together fit the shortest limit are valid.
    if (pg_catalog.octet_length(v_joined) <= 127 and v_joined !~ '[^ -~]'
        and '' collate pg_catalog."C" <> all (array[tenant, entity_type, entity_id, event_type])) is not true then
        v_checked := "fanout".checked_text('tenant', tenant, 127, true);
        v_checked := "fanout".checked_text('entity type', entity_type, 127, true);
        v_checked := "fanout".checked_text('entity id', entity_id, 512, false);
        v_event_type := "fanout".checked_text(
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
            v_checked := "fanout".checked_text('idempotency key', idempotency_key, 200, false);
        end if;
        headers := nullif(headers, '{}');
        v_checked := "fanout".checked_json(
            'payload', coalesce(payload, 'null'), coalesce("fanout".checked_header_bytes(headers), 0), coalesce(payload_bytes, 1048576));
    end if;
    if state is not null then
        v_checked := "fanout".checked_json('state', state, 0, coalesce(payload_bytes, 1048576));
    end if;

    -- The fast path, for an append that cannot conflict. MUST write the same rows as append(), which EmitEquivalenceTest checks.
    if coalesce(expected_version, source_version) is null and idempotency_key is null and streams is null
       and (deleted or history_only) is not true then
        for v_stream in select s.* from "fanout".stream s where entity_type collate pg_catalog."default" = any (s.entity_types) loop
            v_count := v_count + 1;
        end loop;
        if v_count = 1 then
            if v_stream.partitions > 1 then
                -- append_partition() covers both cases, but sets up the hash twice.
                if v_stream.sealed_sets = '{}' then
                    v_partition := "fanout".hash_partition(v_stream.partitioner, v_stream.partitions, tenant, entity_type, entity_id);
                else
                    v_partition := "fanout".append_partition(v_stream, tenant, entity_type, entity_id);
                end if;
            end if;
            -- MUST stay a chain, as in append-one.sql: entity's lock, event, outbox id, wake.
            with changed as (
                insert into "fanout".entity as e (version, tenant, type, id, deleted, state)
                values (1, tenant, entity_type, entity_id, false, state)
                on conflict (tenant, type, id) do update
                   set version = e.version + 1, deleted = false, state = coalesce(excluded.state, e.state)
                returning e.no, e.version
            ), written as (
                insert into "fanout".event (entity_no, version, id, size, type, deleted, streams, payload, headers)
                select c.no, c.version, pg_catalog.gen_random_uuid(),
                       pg_catalog.octet_length(v_payload) + coalesce(pg_catalog.octet_length(headers::text), 0),
                       event_type, false, array[v_stream.no], coalesce(payload, 'null'), headers
                  from changed c
                returning seq, version
            )
            insert into "fanout".outbox (id, event_seq, lane, stream, partition)
            select "fanout".outbox_id(v_stream.lane), w.seq, v_stream.lane, v_stream.no, coalesce(v_partition, 0) from written w
            returning (select w.version from written w), case when wake is not false then "fanout".wake_lane(v_stream.lane) end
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
            perform "fanout".check_streams(v_names);
        end if;
        for v_stream in
            select s.* from "fanout".stream s
             where case when v_names is null then entity_type collate pg_catalog."default" = any (s.entity_types)
                        else s.name = any (v_names) end
             order by s.name collate pg_catalog."C"
        loop
            v_lanes := v_lanes || v_stream.lane;
            v_streams := v_streams || v_stream.no;
            v_partitions := v_partitions || "fanout".append_partition(v_stream, tenant, entity_type, entity_id);
        end loop;
        if not found then
            raise exception using errcode = 'undefined_object',
                message = pg_catalog.format('entity type %s is carried by no stream', "fanout".quoted_text(entity_type)),
                detail = pg_catalog.format('Entity types of the stored streams: %s.',
                    array(select distinct pg_catalog.unnest(s.entity_types) from "fanout".stream s order by 1)),
                hint = 'First start an application that declares the type with entities(..), or pass streams or history_only.';
        end if;
    end if;

    v_result := "fanout".append(
        tenant collate pg_catalog."default", entity_type, entity_id, expected_version, source_version,
        case when deleted is not true then state::text end, deleted is true, deleted is true, idempotency_key,
        pg_catalog.gen_random_uuid(), coalesce(v_event_type, event_type), v_payload, headers::text, deleted is true,
        v_lanes, v_streams, v_partitions, null, null, false,
        1, null, null, null, null, null);

    if v_result.status in ('conflict', 'regressed') then
        raise exception using errcode = 'FO100',
            message = pg_catalog.format('version conflict on entity %s of type %s and tenant %s: %s',
                "fanout".quoted_text(entity_id), "fanout".quoted_text(entity_type), "fanout".quoted_text(tenant),
                case v_result.status
                    when 'conflict' then pg_catalog.format('expected version %s, but it is %s', expected_version, v_result.first_version)
                    else pg_catalog.format('source version %s is not above %s', source_version, v_result.stored_source_version) end),
            hint = 'Roll back, read the current data and try again.';
    end if;
    -- MUST follow the outbox rows, see wake.
    if v_result.status = 'appended' and wake is not false and v_lanes is not null then
        foreach v_lane in array v_lanes loop
            v_notified := "fanout".wake_lane(v_lane);
        end loop;
    end if;
    -- A repeated key can belong to a Java append of several events.
    return v_result.first_version + coalesce(pg_catalog.cardinality(v_result.event_ids) - 1, 0);
end
$$;

CREATE FUNCTION fanout.end_publication(p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[], p_channel text) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
declare
    v_unused      text;
    v_timeline    integer;
    v_same_origin boolean;
begin
    if pg_catalog.pg_current_xact_id_if_assigned() is not null then
        insert into "fanout".frontier (lane, mark, missing_from, missing_to) values (p_lane, p_mark, p_low, p_high);
        if p_channel is not null then
            v_unused := pg_catalog.pg_notify(p_channel, '');
        end if;
    end if;

    select i.timeline,
           i.table_oid = i.tableoid
           and i.database_oid = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
      into v_timeline, v_same_origin
      from "fanout".incarnation i order by i.no desc limit 1;
    if (v_timeline = "fanout".wal_timeline()) is not true then
        raise exception using errcode = 'FO002', message = 'the WAL timeline has changed';
    end if;
    if v_same_origin is not true and "fanout".is_reloaded() then
        raise exception using errcode = 'FO002', message = 'the database was restored';
    end if;
    return true;
end
$$;

CREATE FUNCTION fanout.erase_audit_findings() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    delete from "fanout".audit_finding d
     where d.ctid = any (array(
           select f.ctid from "fanout".entity e
             join "fanout".audit_finding f on f.entity_id = e.id and f.entity_type = e.type and f.tenant = e.tenant
            where e.no = new.entity_no
              for update of f skip locked));
    update "fanout".audit_run r
       set error = case when r.error is not null then '(erased)' end,
           repair_refusal = case when r.repair_refusal like 'an entry %' then '(erased)' else r.repair_refusal end
     where r.name in (select k.name from "fanout".audit_run k
                       where k.error <> '(erased)' or k.repair_refusal like 'an entry %' for no key update skip locked);
    return null;
end
$$;

CREATE FUNCTION fanout.erase_entities(p_tenants text[], p_types text[], p_ids text[], p_events integer, p_channels text[], OUT examined integer, OUT existing integer) RETURNS record
    LANGUAGE plpgsql
    SET lock_timeout TO '30s'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
    c_headers constant text := '{"fanout-erased": "true"}';
    v_no      bigint;
    v_entity  "fanout".entity;
    v_before  bigint;
    v_routes  record;
    v_rows    bigint;
    v_events  bigint := 0;
    v_lanes   integer[] := '{}';
    v_last    "fanout".erasure;
    v_types   jsonb := '[]';
begin
    examined := 0;
    existing := 0;
    for i in 1 .. pg_catalog.cardinality(p_ids) loop
        select e.no into v_no from "fanout".entity e where e.tenant = p_tenants[i] and e.type = p_types[i] and e.id = p_ids[i];
        if found then
            if existing = 0 then
                select e.* into v_entity from "fanout".entity e where e.no = v_no for no key update;
            else
                select e.* into v_entity from "fanout".entity e where e.no = v_no for no key update skip locked;
                exit when not found;
            end if;
            existing := existing + 1;

            select r.* into v_last from "fanout".erasure r where r.entity_no = v_no;
            v_before := coalesce(v_last.version, 0);
            if v_before < v_entity.version or not v_last.nodes_checked then
                select v_types || coalesce(pg_catalog.jsonb_agg(pg_catalog.jsonb_build_array(v_entity.type, t.type)), '[]') into v_types
                  from (select distinct v.type from "fanout".event v where v.entity_no = v_no and v.version > v_before) t
                 where not exists (select from "fanout".erased_type k where k.entity_type = v_entity.type and k.event_type = t.type);
                update "fanout".event v
                   set deleted = true, key = null, span = null, (type, payload, headers, size) = (
                       select coalesce(k.type, v_entity.type || '.deleted'), coalesce(k.payload, 'null'), coalesce(k.headers, c_headers::jsonb),
                              pg_catalog.octet_length(coalesce(k.payload::text || k.headers::text, 'null' || c_headers))
                         from (select) one
                         left join (select v.type, v.payload, pg_catalog.jsonb_strip_nulls(pg_catalog.jsonb_build_object(
                                               'fanout-erased', 'kept',
                                               'fanout-revision', substring(v.headers ->> 'fanout-revision', '^[0-9]{1,9}$'),
                                               'fanout-revision-of', case v.headers ->> 'fanout-revision-of' when v.type then v.type end)) as headers
                                     -- CASE spares the function the large payloads of other events.
                                     where case when v.deleted and (v.type <> v_entity.type || '.deleted' or v.payload <> 'null')
                                                then "fanout".holds_only_id(v.payload, v_entity.tenant, v_entity.id) end) k on true)
                 where v.entity_no = v_no and v.version > v_before;
                get diagnostics v_rows = row_count;
                v_events := v_events + v_rows + 1;

                select coalesce(pg_catalog.array_agg(s.lane order by s.no), '{}') as lanes,
                       coalesce(pg_catalog.array_agg(s.no order by s.no), '{}') as streams,
                       coalesce(pg_catalog.array_agg("fanout".append_partition(s, v_entity.tenant, v_entity.type, v_entity.id)
                                                     order by s.no), '{}') as partitions
                  into v_routes
                  from pg_catalog.unnest("fanout".reached_streams(v_no, v_entity.type)) r (no)
                  join "fanout".stream s on s.no = r.no;
                perform "fanout".append(
                    v_entity.tenant, v_entity.type, v_entity.id, v_entity.version, null, null, true, true, null,
                    pg_catalog.gen_random_uuid(), v_entity.type || '.deleted', 'null', c_headers, true,
                    v_routes.lanes, v_routes.streams, v_routes.partitions, null, null, false, 1, null, null, null, null, null);
                v_lanes := v_lanes || v_routes.lanes;

                perform "fanout".erase_from_rollups(v_entity.tenant, v_entity.type, v_entity.id, v_entity.version + 1);
                insert into "fanout".erasure (entity_no, version, erased_at, tenant, nodes_checked, types_recorded)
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
        insert into "fanout".erasure_counter as c (transactions, erased_at) values (1, pg_catalog.clock_timestamp())
        on conflict (singleton) do update set transactions = c.transactions + 1, erased_at = pg_catalog.clock_timestamp();
        -- MUST follow the counter, whose lock keeps two erasures from waiting for each other's new types.
        insert into "fanout".erased_type (entity_type, event_type)
        select t.pair ->> 0, t.pair ->> 1 from pg_catalog.jsonb_array_elements(v_types) t (pair)
        on conflict do nothing;
        perform "fanout".wake(0, p_channels[l.lane + 1], true) from (select distinct pg_catalog.unnest(v_lanes)) l (lane);
    end if;
end
$_$;

CREATE FUNCTION fanout.erase_from_rollups(p_tenant text, p_type text, p_id text, p_version bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    v_rollup text := '';
    v_member "fanout".rollup_member;
begin
    loop
        select m.rollup into v_rollup from "fanout".rollup_member m where m.rollup > v_rollup order by m.rollup limit 1;
        exit when not found;

        delete from "fanout".rollup_member m
         where m.ctid = (select o.ctid from "fanout".rollup_member o
                          where o.rollup = v_rollup and o.tenant = p_tenant and o.type = p_type and o.id = p_id
                            and o.group_id is not null and o.version < p_version
                          order by o.replaced desc limit 1 for update skip locked)
        returning m.* into v_member;
        continue when not found;

        insert into "fanout".rollup_member (rollup, tenant, type, id, replaced, version)
        values (v_rollup, p_tenant, p_type, p_id, v_member.version, p_version);

        -- Merges the group's parts, so that the name of a group that is now empty disappears.
        with taken as (
            delete from "fanout".rollup_part t
             where t.ctid = any (array(select o.ctid from "fanout".rollup_part o
                                        where o.rollup = v_rollup and o.tenant = p_tenant and o.group_id = v_member.group_id
                                          for update skip locked))
            returning t.entities, t.amount
        )
        insert into "fanout".rollup_part (rollup, tenant, group_id, entities, amount)
        select v_rollup, p_tenant, v_member.group_id, s.entities, s.amount
          from (select coalesce(sum(t.entities), 0) - 1 as entities, coalesce(sum(t.amount), 0) - v_member.amount as amount
                  from taken t) s
         where s.entities <> 0 or s.amount <> 0;
    end loop;
end
$$;

CREATE FUNCTION fanout.erase_item_cause() RETURNS trigger
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    if exists (select from "fanout".erasure r where r.entity_no = new.entity_no and r.version > new.version) then
        new.cause := 'erased';
    end if;
    return new;
end
$$;

CREATE FUNCTION fanout.erase_outcome_causes() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    update "fanout".event_outcome o set cause = null where o.entity_no = new.entity_no and o.cause is not null;
    return null;
end
$$;

CREATE FUNCTION fanout.erase_timers() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    delete from "fanout".timer d
     where d.ctid = any (array(
           select t.ctid
             from (select k.tenant, k.type, k.id from "fanout".entity k where k.no = new.entity_no limit 1) e
            cross join lateral (select o.ctid from "fanout".timer o
                                 where o.entity_id = e.id and o.entity_type = e.type and o.tenant || '' = e.tenant
                                   for update skip locked) t));
    return null;
end
$$;

CREATE FUNCTION fanout.expired_streams(p_entity_no bigint, p_type text) RETURNS integer[]
    LANGUAGE plpgsql STABLE
    AS $$
declare
    v_streams integer[] := array(select x.stream from "fanout".expired_type x
                                  where x.entity_type = p_type and x.last_entity >= p_entity_no);
begin
    if v_streams = '{}' then
        return v_streams;
    end if;
    if (select count(*) from "fanout".event v where v.entity_no = p_entity_no)
       < (select e.version from "fanout".entity e where e.no = p_entity_no) then
        return v_streams;
    end if;
    return '{}';
end
$$;

CREATE FUNCTION fanout.filter_digest(p_declared jsonb) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    select pg_catalog.encode(pg_catalog.sha256(pg_catalog.convert_to(coalesce(p_declared ->> 'filter', ''), 'UTF8')), 'hex')
$$;

CREATE TABLE fanout.entity (
    no bigint NOT NULL,
    version bigint NOT NULL,
    source_version bigint,
    deleted boolean NOT NULL,
    tenant text NOT NULL,
    type text NOT NULL,
    id text NOT NULL,
    state jsonb
)
WITH (fillfactor='80');

CREATE FUNCTION fanout.find_entity(p_tenant text, p_type text, p_id text) RETURNS SETOF fanout.entity
    LANGUAGE plpgsql STABLE ROWS 1
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    return query select e.* from "fanout".entity e where e.tenant = p_tenant and e.type = p_type and e.id = p_id;
end
$$;

CREATE FUNCTION fanout.find_streams(p_entity_no bigint, p_version bigint) RETURNS TABLE(streams integer[])
    LANGUAGE plpgsql STABLE ROWS 1
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    return query select v.streams from "fanout".event v where v.entity_no = p_entity_no and v.version = p_version;
end
$$;

CREATE FUNCTION fanout.follow(p_instances bigint[], p_entities bigint[]) RETURNS void
    LANGUAGE sql
    AS $$
    update "fanout".queue_held h
       set state = 'WAITING', due_at = now()
      from (select distinct e.instance, e.entity_no from unnest(p_instances, p_entities) e (instance, entity_no)) e
     cross join lateral (select n.no from "fanout".queue_held n
                          where n.instance = e.instance and n.entity_no = e.entity_no and n.state <> 'DEAD'
                          order by n.no limit 1) f
     cross join lateral (select t.ctid from "fanout".queue_held t
                          where t.instance = e.instance and t.no = f.no and t.state = 'BEHIND'
                            for no key update skip locked) b
     where h.ctid = b.ctid
$$;

CREATE FUNCTION fanout.has_longer_member_name(p_printed text, p_max integer) RETURNS boolean
    LANGUAGE plpgsql STABLE STRICT
    AS $$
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
            if "fanout".is_longer(pg_catalog.convert_to(('"' || candidate || '"')::jsonb #>> '{}', 'UTF8'), p_max) then
                return true;
            end if;
        end if;
        in_string := not in_string;
    end loop;
    return false;
end
$$;

CREATE FUNCTION fanout.has_timer(p_key text, p_in_default_tenant boolean) RETURNS boolean
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    SET plan_cache_mode TO 'force_custom_plan'
    AS $$
begin
    if p_in_default_tenant then
        return exists (select from "fanout".timer t where t.tenant = 'default' and t.key = p_key);
    end if;
    if exists (select from pg_catalog.pg_index i where i.indexrelid = pg_catalog.to_regclass('"fanout".timer_key') and i.indisvalid) then
        return exists (select from "fanout".timer t where t.key = p_key and t.tenant <> 'default');
    end if;
    return exists (
        with recursive tenants (name) as (
            (select t.tenant from "fanout".timer t order by t.tenant limit 1)
            union all
            select (select t.tenant from "fanout".timer t where t.tenant > k.name order by t.tenant limit 1)
              from tenants k where k.name is not null
        )
        select from tenants k
         cross join lateral (select from "fanout".timer t where t.tenant = k.name and t.key = p_key limit 1) t
         where k.name <> 'default');
end
$$;

CREATE FUNCTION fanout.hash_partition(p_partitioner text, p_partitions integer, p_tenant text, p_type text, p_id text) RETURNS integer
    LANGUAGE sql STABLE PARALLEL SAFE
    AS $$
    select (("fanout".partition_hash(case p_partitioner
                when 'entity-1' then pg_catalog.convert_to(p_tenant, 'UTF8') || pg_catalog.decode('00', 'hex')
                                  || pg_catalog.convert_to(p_type, 'UTF8') || pg_catalog.decode('00', 'hex')
                                  || pg_catalog.convert_to(p_id, 'UTF8')
                when 'tenant-1' then pg_catalog.convert_to(p_tenant, 'UTF8')
             end) + 18446744073709551616) % 18446744073709551616 % p_partitions)::integer
$$;

CREATE FUNCTION fanout.highest_number(p_table text, p_sample integer) RETURNS bigint
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    case p_table
    when 'stream' then
        return greatest((select max(no) from "fanout".stream), (select max(stream) from "fanout".log),
                        (select max(stream) from "fanout".tenant_log), (select max(stream) from "fanout".pruned));
    when 'entity' then
        return greatest((select max(no) from "fanout".entity), (select max(entity_no) from "fanout".event),
                        (select max(last_entity) from "fanout".rebuild), (select max(last_entity) from "fanout".attachment),
                        (select max(last_entity) from "fanout".expired_type),
                        (select max((select max(g.entity_no) from "fanout".gate g where g.attachment = a.no))
                           from (select no from "fanout".attachment union all select before from "fanout".predecessor) a));
    when 'event' then
        -- The last record of a partition that has ended outlives its event.
        return greatest((select max(seq) from "fanout".event),
                        (select max((select l.event_seq from "fanout".log l where l.stream = s.no and l.partition = p.no
                                      order by l.position desc limit 1))
                           from "fanout".stream s, pg_catalog.generate_series(0, s.partitions - 1) p (no)));
    when 'frontier' then
        return (select max((select max(f.no) from "fanout".frontier f where f.lane = l.lane))
                  from pg_catalog.generate_series(0, 7) l (lane));
    when 'attachment' then
        return greatest((select max(no) from "fanout".attachment), (select max(attachment) from "fanout".cursor),
                        (select max(attachment) from "fanout".gate), (select max(attachment) from "fanout".parked_entity),
                        (select max(attachment) from "fanout".parked_event), (select max(attachment) from "fanout".queue_behind),
                        (select max(greatest(attachment, before)) from "fanout".predecessor),
                        (select max(attachment) from "fanout".rebuild));
    when 'node' then
        return greatest((select max(id) from "fanout".node), (select max(node) from "fanout".lease));
    when 'rebuild' then
        return (select max(no) from "fanout".rebuild);
    when 'queue' then
        return (select max(no) from "fanout".queue);
    when 'queue_instance' then
        return greatest((select max(no) from "fanout".queue_instance), (select max(instance) from "fanout".queue_flight),
                        (select max(instance) from "fanout".queue_behind));
    when 'queue_item' then
        return (select max(greatest((select max(q.no) from "fanout".queue_item q where q.instance = i.no),
                                    (select max(h.no) from "fanout".queue_held h where h.instance = i.no),
                                    (select greatest(f.floor - 1, (select max(n) from pg_catalog.unnest(f.items) n where n < "fanout".no_bulk_claims()))
                                       from "fanout".queue_flight f where f.instance = i.no order by f.step desc limit 1)))
                  from (select no from "fanout".queue_instance order by no desc limit p_sample) i);
    when 'rollup_part' then
        return (select max(p.no) from (select no from "fanout".rollup_part limit p_sample) p);
    when 'document_job' then
        return (select max(no) from "fanout".document_job);
    end case;
end
$$;

CREATE FUNCTION fanout.hold_entity(p_instance bigint, p_no bigint, p_attempt integer) RETURNS void
    LANGUAGE plpgsql
    AS $$
declare
    v_entity bigint;
begin
    update "fanout".queue_held h
       set holds_entity = true
     where h.instance = p_instance and h.no = p_no and h.attempts = p_attempt and h.state = 'DEAD' and h.retryable_attempt = p_attempt
       and (select i.policy from "fanout".queue_instance i where i.no = p_instance) = 'FIFO'
    returning h.entity_no into v_entity;
    if not found then
        return;
    end if;
    perform "fanout".put_behind(p_instance, v_entity, p_no);
    -- Waits for a running claim, which waits for nothing, and then finds the row replaced.
    loop
        with gone as (
            delete from "fanout".queue_flight f
             where f.instance = p_instance
               and f.step = (select n.step from "fanout".queue_flight n where n.instance = p_instance order by n.step desc limit 1)
            returning f.*)
        insert into "fanout".queue_flight (instance, step, floor, items, until, holders)
        select g.instance, g.step + 1, g.floor, pg_catalog.array_remove(g.items, "fanout".no_bulk_claims()) || "fanout".no_bulk_claims(),
               g.until, g.holders
          from gone g;
        exit when found or not exists (select from "fanout".queue_flight f where f.instance = p_instance);
    end loop;
end
$$;

CREATE FUNCTION fanout.hold_items(p_instances bigint[], p_nos bigint[], p_entities bigint[], p_tries integer[], p_newest bigint[], p_state text, p_in interval, p_failures integer, p_attempts integer, p_cause text) RETURNS SETOF integer
    LANGUAGE plpgsql
    AS $$
begin
    perform "fanout".lock_held(p_instances, p_entities);
    return query
    with asked as materialized (
        select a.nth::integer as nth, a.instance, a.no, a.try, timestamptz 'epoch' + a.newest * interval '1 microsecond' as newest
          from unnest(p_instances, p_nos, p_tries, p_newest) with ordinality a (instance, no, try, newest, nth)
    ), gone as (
        delete from "fanout".queue_item q
         where q.ctid = any (array(
               select i.ctid from asked a
                cross join lateral (select l.ctid from "fanout".queue_item l
                                     where l.instance = a.instance and l.no = a.no and l.enqueued_at <= a.newest limit 1) i
                where a.try = 1))
        returning q.*
    ), held as (
        insert into "fanout".queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause)
        select g.instance, g.no, g.entity_no, g.version, g.enqueued_at, case when p_failures < p_attempts then now() + p_in end,
               1, p_failures, case when p_failures < p_attempts then p_state else 'DEAD' end, g.tenant, p_cause
          from gone g
        returning instance, no, attempts
    ), known as materialized (
        select h.instance, h.no
          from asked a
         cross join lateral (select t.instance, t.no from "fanout".queue_held t
                              where t.instance = a.instance and t.no = a.no and t.attempts = a.try and t.state = 'IN_FLIGHT'
                                and t.enqueued_at <= a.newest
                                for no key update) h
    ), changed as (
        update "fanout".queue_held h
           set failures = h.failures + p_failures, held_at = clock_timestamp(), cause = coalesce(p_cause, h.cause),
               state = case when h.failures + p_failures < p_attempts then p_state else 'DEAD' end,
               due_at = case when h.failures + p_failures < p_attempts then now() + p_in end
          from known k
         where h.instance = k.instance and h.no = k.no
        returning h.instance, h.no, h.attempts
    )
    select a.nth from asked a
     where (a.instance, a.no, a.try) not in (select d.instance, d.no, d.attempts from held d
                                             union all
                                             select c.instance, c.no, c.attempts from changed c);
    -- MUST be a statement of its own, see follow.
    perform "fanout".follow(p_instances, p_entities);
end
$$;

CREATE FUNCTION fanout.holding_items(p_instance bigint, p_entity bigint) RETURNS TABLE(no bigint)
    LANGUAGE sql STABLE
    AS $$
    select h.no from "fanout".queue_held h
     where h.instance = p_instance and h.entity_no = p_entity and h.holds_entity and h.retryable_attempt = h.attempts
$$;

CREATE FUNCTION fanout.holds_only_id(p_payload jsonb, p_tenant text, p_id text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $_$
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
$_$;

CREATE FUNCTION fanout.identify_database() RETURNS text
    LANGUAGE plpgsql
    AS $$
begin
    return (select pg_catalog.format('schema %s of database %s in cluster %s #%s/%s',
                                     n.nspname, d.datname, ("fanout".timeline()).system, d.oid, n.oid)
              from pg_catalog.pg_namespace n, pg_catalog.pg_database d
             where n.oid = '"fanout"'::pg_catalog.regnamespace and d.datname = pg_catalog.current_database());
end
$$;

CREATE FUNCTION fanout.is_copied(p_stream integer, p_included integer[], p_source integer, p_route integer[]) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
    select p_source = any (p_included) and not p_route && (p_stream || p_included)[1 : pg_catalog.array_position(p_included, p_source)]
$$;

CREATE FUNCTION fanout.is_longer(p_utf8 bytea, p_max integer) RETURNS boolean
    LANGUAGE plpgsql STABLE STRICT
    AS $$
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

CREATE FUNCTION fanout.is_reloaded() RETURNS boolean
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    AS $$
declare
    v_stored record;
    v_actual record;
begin
    select i.database_oid, i.database_name, i.table_oid into v_stored from "fanout".incarnation i order by i.no desc limit 1;
    select * into v_actual from "fanout".origin();
    if v_stored.table_oid <> v_actual.table_oid then
        return true;
    elsif v_stored.database_oid = v_actual.database_oid then
        return false;
    end if;
    return v_stored.database_name = v_actual.database_name
        or (exists (select from "fanout".event)
            and not exists (select from pg_catalog.pg_database d
                             where d.oid = v_stored.database_oid and (d.datistemplate or not d.datallowconn)));
end
$$;

CREATE FUNCTION fanout.items_by_number(p_instance bigint, p_nos bigint[]) RETURNS TABLE(place tid, no bigint, entity_no bigint)
    LANGUAGE sql STABLE
    AS $$
    select q.ctid, q.no, q.entity_no
      from unnest(p_nos) t (no)
     cross join lateral (select l.ctid, l.no, l.entity_no from "fanout".queue_item l where l.instance = p_instance and l.no = t.no offset 0) q
$$;

CREATE FUNCTION fanout.keep_child_filter() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    insert into "fanout".child_filter (child, attachment, digest)
    values (pg_catalog.split_part(new.child, '@', 1), new.no, "fanout".filter_digest(new.declared))
    on conflict do nothing;
    return null;
end
$$;

CREATE FUNCTION fanout.keep_receipts() RETURNS trigger
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
    if not exists (select from removed) then
        return null;
    end if;
    -- Either the insert sees that the events are gone, or pruning sees the receipts (begin-pruning.sql).
    perform pg_catalog.pg_advisory_xact_lock_shared('"fanout".queue_receipt'::pg_catalog.regclass::oid::integer, 1);
    insert into "fanout".queue_receipt (instance, entity_no, tenant)
    select distinct d.instance, d.entity_no, d.tenant
      from removed d
     cross join lateral (select i.removed_at from "fanout".queue_instance i where i.no = d.instance limit 1) i
     where i.removed_at is null and exists (select from "fanout".event v where v.entity_no = d.entity_no offset 0)
    on conflict do nothing;
    return null;
end
$$;

CREATE FUNCTION fanout.lock_held(p_instances bigint[], p_entities bigint[]) RETURNS void
    LANGUAGE sql
    AS $$
    select from (select distinct e.instance, e.entity_no from unnest(p_instances, p_entities) e (instance, entity_no) order by 1, 2) e
     cross join lateral (select from "fanout".queue_held h
                          where h.instance = e.instance and h.entity_no = e.entity_no and h.state = 'IN_FLIGHT'
                          order by h.no for no key update) l
$$;

CREATE FUNCTION fanout.may_append() RETURNS boolean
    LANGUAGE sql
    AS $$
    select pg_catalog.pg_sequence_last_value('"fanout".sequence_check') = "fanout".server_stamp()
           or "fanout".check_sequences('entity', '"fanout".entity_no_seq')
$$;

CREATE FUNCTION fanout.may_plan_draw() RETURNS boolean
    LANGUAGE plpgsql IMMUTABLE
    AS $$
begin
    return "fanout".may_draw('entity', '"fanout".entity_no_seq') and "fanout".may_draw('event', '"fanout".event_seq_seq');
end
$$;

CREATE TABLE fanout.queue_held (
    instance bigint NOT NULL,
    no bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    enqueued_at timestamp with time zone NOT NULL,
    held_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    due_at timestamp with time zone,
    attempts integer NOT NULL,
    failures integer NOT NULL,
    state text NOT NULL,
    tenant text NOT NULL,
    cause text,
    scheduled_retries integer DEFAULT 0 NOT NULL,
    retryable_attempt integer,
    urgent_attempt integer,
    rejected_by text,
    rejected_attempt integer,
    holds_entity boolean DEFAULT false NOT NULL,
    failed_attempts integer[],
    scheduled_due_at timestamp with time zone,
    uncounted_attempt integer,
    claimed_ahead boolean,
    CONSTRAINT queue_held_check CHECK (((due_at IS NOT NULL) = (state = ANY (ARRAY['WAITING'::text, 'IN_FLIGHT'::text])))),
    CONSTRAINT queue_held_state_check CHECK ((state = ANY (ARRAY['WAITING'::text, 'IN_FLIGHT'::text, 'BEHIND'::text, 'DEAD'::text])))
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE FUNCTION fanout.may_retry_early(p_item fanout.queue_held, p_age interval) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    select p_item.held_at < now() - p_age and p_item.failures = 0 and p_item.cause <> 'deferred by the handler' and p_item.attempts < 32
$$;

CREATE FUNCTION fanout.misnumbered_lanes() RETURNS SETOF integer
    LANGUAGE sql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
    select l.lane
      from pg_catalog.generate_series(0, 7) l (lane)
     cross join lateral (select "fanout".sequence_next(('"fanout".outbox_lane_' || l.lane)::regclass) as next offset 0) s
      left join lateral (select * from "fanout".frontier n where n.lane = l.lane order by n.no desc limit 1) f on true
     where exists (select from "fanout".outbox o
                    where o.lane = l.lane and o.id <= f.mark
                      and not exists (select from rows from (pg_catalog.unnest(f.missing_from), pg_catalog.unnest(f.missing_to)) r (low, high)
                                       where o.id between r.low and r.high) offset 0)
        or ((select min(o.id) from "fanout".outbox o where o.lane = l.lane) < s.next
            and s.next <= greatest(f.mark, (select max(o.id) from "fanout".outbox o where o.lane = l.lane)))
$$;

CREATE FUNCTION fanout.next_incarnation(p_seen integer, p_certain boolean) RETURNS integer
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
    v_last record;
    v_age  double precision;
    v_next integer;
begin
    select i.no, i.system, i.began_at, i.adopted_at, i.written_by <> i.xmin::text::bigint as rewritten into v_last
      from "fanout".incarnation i order by i.no desc limit 1;
    select pg_catalog.date_part('epoch', pg_catalog.clock_timestamp() - coalesce(max(i.adopted_at), min(i.began_at))) into v_age
      from "fanout".incarnation i;
    v_next := greatest(v_last.no, p_seen) + 1;
    if v_age > 3600 or "fanout".is_reloaded() or v_last.system <> ("fanout".timeline()).system
       or (p_certain and (v_last.rewritten or pg_catalog.pg_postmaster_start_time() > coalesce(v_last.adopted_at, v_last.began_at)))
    then
        -- The cap leaves numbers for later restores if the server's clock is far in the future.
        v_next := greatest(v_next, least(28000, pg_catalog.floor(120 * pg_catalog.power(greatest(v_age, 0), 0.25)))::integer);
    end if;
    if v_next > 32767 then
        raise exception 'all 32767 incarnation numbers are used, and a higher one would make gate versions negative'
              using hint = 'Move the data to a new schema and rebuild the external stores.';
    end if;
    return v_next;
end
$$;

CREATE TABLE fanout.queue_item (
    instance bigint NOT NULL,
    no bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    enqueued_at timestamp with time zone DEFAULT 
CASE
    WHEN fanout.may_draw('queue_item'::text, to_regclass('"fanout".queue_item_no_seq'::text)) THEN clock_timestamp()
    ELSE NULL::timestamp with time zone
END NOT NULL,
    tenant text NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off);

CREATE FUNCTION fanout.next_items(p_instance bigint, p_policy text, p_floor bigint, p_place double precision, p_most integer) RETURNS SETOF fanout.queue_item
    LANGUAGE sql STABLE
    AS $$
    (select q.* from "fanout".queue_item q
      where p_policy = 'FIFO' and q.instance = p_instance and q.no >= p_floor order by q.no limit p_most)
    union all
    (select q.* from "fanout".queue_item q
      where p_policy = 'LIFO' and q.instance = p_instance order by q.no desc limit p_most)
    union all
    (select r.*
       from (select l.no + floor((h.no - l.no) * p_place)::bigint as place
               from (select q.no from "fanout".queue_item q where p_policy = 'RANDOM' and q.instance = p_instance order by q.no limit 1) l,
                    (select q.no from "fanout".queue_item q where p_policy = 'RANDOM' and q.instance = p_instance order by q.no desc limit 1) h) p
      cross join lateral (
            (select q.* from "fanout".queue_item q where q.instance = p_instance and q.no >= p.place order by q.no limit p_most)
            union all
            (select q.* from "fanout".queue_item q where q.instance = p_instance and q.no < p.place order by q.no desc limit p_most)) r
      limit p_most)
$$;

CREATE FUNCTION fanout.no_bulk_claims() RETURNS bigint
    LANGUAGE sql IMMUTABLE
    AS $$
    select 9223372036854775807
$$;

CREATE FUNCTION fanout.nonempty_instances(p_queue integer, p_after bigint) RETURNS TABLE(no bigint, tenant text, id text)
    LANGUAGE sql STABLE
    AS $$
    with recursive visited (no, tenant, id, found, next, due, last) as (
        select 0::bigint, l.tenant, l.id, false, p_after + 1, 0::bigint, l.no
          from (select k.queue, k.no, k.tenant, k.id from "fanout".queue_instance k
                 where k.queue <= p_queue and k.removed_at is null and not k.paused order by k.queue desc, k.no desc limit 1) l
         where l.queue = p_queue
        union all
        select i.no, i.tenant, i.id, least(n.item, n.due) = i.no, greatest(i.no + 1, coalesce(least(n.item, n.due), v.last + 1)), n.due, v.last
          from visited v
         cross join lateral (select k.queue, k.no, k.tenant, k.id from "fanout".queue_instance k
                              where (k.queue, k.no) >= (p_queue, v.next) and k.removed_at is null and not k.paused
                              order by k.queue, k.no limit 1) i
         cross join lateral (select k.floor from "fanout".queue_flight k where k.instance = i.no order by k.step desc limit 1) f
         cross join lateral (
               select (select k.instance from "fanout".queue_item k
                        where (k.instance, k.no) >= (i.no, f.floor) and k.instance <= v.last order by k.instance, k.no limit 1) as item,
                      case when v.due < i.no
                           then (select k.instance from "fanout".queue_held k
                                  where k.instance between i.no and v.last and k.due_at <= now()
                                  order by k.instance, k.state, k.due_at limit 1)
                           else v.due end as due
               offset 0) n
         where v.next <= v.last and i.queue = p_queue
    )
    select v.no, v.tenant, v.id from visited v where v.found
$$;

CREATE FUNCTION fanout.origin(OUT database_oid oid, OUT database_name text, OUT table_oid oid) RETURNS record
    LANGUAGE plpgsql STABLE
    AS $$
begin
    select d.oid, d.datname::text, '"fanout".incarnation'::pg_catalog.regclass::oid into database_oid, database_name, table_oid
      from pg_catalog.pg_database d
     where d.datname = pg_catalog.current_database();
end
$$;

CREATE FUNCTION fanout.outbox_id(p_lane integer) RETURNS bigint
    LANGUAGE sql
    AS $$
    select case when "fanout".may_plan_draw() then pg_catalog.nextval((array[
        '"fanout".outbox_lane_0', '"fanout".outbox_lane_1', '"fanout".outbox_lane_2', '"fanout".outbox_lane_3',
        '"fanout".outbox_lane_4', '"fanout".outbox_lane_5', '"fanout".outbox_lane_6', '"fanout".outbox_lane_7'
    ]::pg_catalog.regclass[])[p_lane + 1]) end
$$;

COMMENT ON FUNCTION fanout.outbox_id(p_lane integer) IS 'fanout schema version 79';

CREATE FUNCTION fanout.partition_hash(p_key bytea) RETURNS bigint
    LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE
    AS $$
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

CREATE FUNCTION fanout.poll_timers(OUT due boolean, OUT micros bigint) RETURNS record
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    due := (select t.fire_at from "fanout".timer t where t.fire_at <= pg_catalog.statement_timestamp() order by t.fire_at limit 1)
           is not null;
    micros := (select pg_catalog.ceil(extract(epoch from t.fire_at - pg_catalog.statement_timestamp()) * 1000000)::bigint
               from "fanout".timer t where t.fire_at > pg_catalog.statement_timestamp() order by t.fire_at limit 1);
end
$$;

CREATE FUNCTION fanout.position_since(p_stream integer, p_partition integer, p_moment timestamp with time zone) RETURNS bigint
    LANGUAGE plpgsql STABLE
    AS $$
declare
    v_low    bigint;
    v_high   bigint;
    v_middle bigint;
begin
    select l.position into v_low from "fanout".log l
     where l.stream = p_stream and l.partition = p_partition order by l.position limit 1;
    select l.position + 1 into v_high from "fanout".log l
     where l.stream = p_stream and l.partition = p_partition order by l.position desc limit 1;
    while v_low < v_high loop
        v_middle := (v_low + v_high) / 2;
        if (select l.committed_at from "fanout".log l
             where l.stream = p_stream and l.partition = p_partition and l.position = v_middle) < p_moment then
            v_low := v_middle + 1;
        else
            v_high := v_middle;
        end if;
    end loop;
    return coalesce(v_low, 0);
end
$$;

CREATE FUNCTION fanout.probe_outbox(p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[], OUT waiting boolean, OUT running bigint, OUT next bigint) RETURNS record
    LANGUAGE plpgsql STABLE
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    select exists (select from "fanout".outbox o where o.lane = p_lane and o.id > p_mark)
           or exists (select from rows from (pg_catalog.unnest(p_low), pg_catalog.unnest(p_high)) r (low, high)
                       cross join lateral (select from "fanout".outbox o
                                            where o.lane = p_lane and o.id between r.low and r.high limit 1) waits),
           s.running,
           s.xmax + ((pg_catalog.age('3'::xid)::bigint + 3 - s.xmax) & 4294967295)
      into probe_outbox.waiting, probe_outbox.running, probe_outbox.next
      from (select pg_catalog.pg_snapshot_xmin(pg_catalog.pg_current_snapshot())::text::bigint as running,
                   pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot())::text::bigint as xmax offset 0) s;
end
$$;

CREATE FUNCTION fanout.publish_few(p_streams integer[], p_partitions integer[], p_tails bigint[], p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[], p_limit integer, p_few integer, p_bytes bigint, p_with_events boolean, p_repartitioned integer[]) RETURNS TABLE(running bigint, next bigint, outbox_id bigint, stream integer, partition integer, "position" bigint, committed_at timestamp with time zone, entity_no bigint, version bigint, size integer, id uuid, type text, deleted boolean, headers jsonb, occurred_at timestamp with time zone, tenant text, entity_type text, entity_id text, payload jsonb)
    LANGUAGE plpgsql ROWS 1
    AS $$
declare
    v_unused    text;
    v_snapshot  pg_catalog.pg_snapshot;
    v_xmax      bigint;
    v_limit     integer := least(p_limit, p_few + 1);
    v_rows      tid[];
    v_row       tid;
    v_event_seq bigint;
    v_now       timestamptz;
    v_position  bigint;
    v_bytes     bigint := 0;
begin
    v_unused := "fanout".begin_publication(p_streams, p_partitions, p_tails);
    v_snapshot := pg_catalog.pg_current_snapshot();
    if pg_catalog.cardinality(p_low) = 0 then
        v_rows := array(select o.ctid from "fanout".outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit);
    else
        v_rows := array(
            select p.ctid
              from ((select o.ctid, o.id from "fanout".outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit)
                    union all
                    (select l.ctid, l.id
                       from (select pg_catalog.unnest(p_low) as low, pg_catalog.unnest(p_high) as high) r
                      cross join lateral (select o.ctid, o.id from "fanout".outbox o
                                           where o.lane = p_lane and o.id between r.low and r.high order by o.id limit v_limit) l)) p
             order by p.id limit v_limit);
    end if;
    if pg_catalog.cardinality(v_rows) > p_few then
        return;
    end if;

    v_now := pg_catalog.clock_timestamp();
    v_xmax := pg_catalog.pg_snapshot_xmax(v_snapshot)::text::bigint;
    running := pg_catalog.pg_snapshot_xmin(v_snapshot)::text::bigint;
    -- age() keeps its reference point for the whole transaction, so its first call MUST follow the selection of the rows.
    publish_few.next := v_xmax + ((pg_catalog.age('3'::xid)::bigint + 3 - v_xmax) & 4294967295);

    -- The calling statement's snapshot keeps VACUUM from reusing a ctid.
    foreach v_row in array v_rows loop
        delete from "fanout".outbox o where o.ctid = v_row
        returning o.id, o.event_seq, o.stream, o.partition into outbox_id, v_event_seq, stream, publish_few.partition;
        continue when not found; -- another relay has published the row
        publish_few.partition := "fanout".published_partition(publish_few.stream, publish_few.partition, v_event_seq, p_repartitioned);

        select l.position, l.committed_at into v_position, committed_at
          from "fanout".log l
         where l.stream = publish_few.stream and l.partition = publish_few.partition
         order by l.position desc limit 1;
        "position" := coalesce(v_position + 1, 0);
        committed_at := greatest(committed_at, v_now);
        insert into "fanout".log (stream, partition, position, event_seq, committed_at)
        values (publish_few.stream, publish_few.partition, publish_few.position, v_event_seq, publish_few.committed_at);

        if p_with_events and v_bytes <= p_bytes then
            select e.entity_no, e.version, e.size, e.id, e.type, e.deleted, e.headers, e.occurred_at, n.tenant, n.type, n.id, e.payload
              into entity_no, version, size, id, type, deleted, headers, occurred_at, tenant, entity_type, entity_id, payload
              from "fanout".event e
              left join lateral (select o.tenant, o.type, o.id from "fanout".entity o where o.no = e.entity_no limit 1) n on true
             where e.seq = v_event_seq;
            v_bytes := v_bytes + coalesce(size, 0);
            if v_bytes > p_bytes then
                headers := null;
                payload := null;
            end if;
        end if;
        return next;
    end loop;
    if "position" is null then
        return next;
    end if;
end
$$;

CREATE FUNCTION fanout.publish_few(p_streams integer[], p_partitions integer[], p_tails bigint[], p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[], p_limit integer, p_few integer, p_bytes bigint, p_with_events boolean, p_repartitioned integer[], p_sources integer[]) RETURNS TABLE(running bigint, next bigint, outbox_id bigint, stream integer, partition integer, "position" bigint, committed_at timestamp with time zone, entity_no bigint, version bigint, size integer, id uuid, type text, deleted boolean, headers jsonb, occurred_at timestamp with time zone, tenant text, entity_type text, entity_id text, payload jsonb)
    LANGUAGE plpgsql ROWS 1
    AS $$
declare
    v_unused    text;
    v_snapshot  pg_catalog.pg_snapshot;
    v_xmax      bigint;
    v_limit     integer := least(p_limit, p_few + 1);
    v_rows      tid[];
    v_row       tid;
    v_event_seq bigint;
    v_now       timestamptz;
    v_position  bigint;
    v_bytes     bigint := 0;
    v_streams   integer[];
    v_parts     integer[];
begin
    v_unused := "fanout".begin_publication(p_streams, p_partitions, p_tails);
    v_snapshot := pg_catalog.pg_current_snapshot();
    if pg_catalog.cardinality(p_low) = 0 then
        v_rows := array(select o.ctid from "fanout".outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit);
    else
        v_rows := array(
            select p.ctid
              from ((select o.ctid, o.id from "fanout".outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit)
                    union all
                    (select l.ctid, l.id
                       from (select pg_catalog.unnest(p_low) as low, pg_catalog.unnest(p_high) as high) r
                      cross join lateral (select o.ctid, o.id from "fanout".outbox o
                                           where o.lane = p_lane and o.id between r.low and r.high order by o.id limit v_limit) l)) p
             order by p.id limit v_limit);
    end if;
    if pg_catalog.cardinality(v_rows) > p_few then
        return;
    end if;

    v_now := pg_catalog.clock_timestamp();
    v_xmax := pg_catalog.pg_snapshot_xmax(v_snapshot)::text::bigint;
    running := pg_catalog.pg_snapshot_xmin(v_snapshot)::text::bigint;
    -- age() keeps its reference point for the whole transaction, so its first call MUST follow the selection of the rows.
    publish_few.next := v_xmax + ((pg_catalog.age('3'::xid)::bigint + 3 - v_xmax) & 4294967295);

    -- The calling statement's snapshot keeps VACUUM from reusing a ctid.
    foreach v_row in array v_rows loop
        delete from "fanout".outbox o where o.ctid = v_row
        returning o.id, o.event_seq, o.stream, o.partition into outbox_id, v_event_seq, stream, publish_few.partition;
        continue when not found; -- another relay has published the row
        publish_few.partition := "fanout".published_partition(publish_few.stream, publish_few.partition, v_event_seq, p_repartitioned);

        if p_with_events and v_bytes <= p_bytes then
            select e.entity_no, e.version, e.size, e.id, e.type, e.deleted, e.headers, e.occurred_at, n.tenant, n.type, n.id, e.payload
              into entity_no, version, size, id, type, deleted, headers, occurred_at, tenant, entity_type, entity_id, payload
              from "fanout".event e
              left join lateral (select o.tenant, o.type, o.id from "fanout".entity o where o.no = e.entity_no limit 1) n on true
             where e.seq = v_event_seq;
            v_bytes := v_bytes + coalesce(size, 0);
            if v_bytes > p_bytes then
                headers := null;
                payload := null;
            end if;
        end if;

        v_streams := '{}';
        if publish_few.stream = any (p_sources) then
            select coalesce(pg_catalog.array_agg(s.no), '{}'),
                   pg_catalog.array_agg(case s.partitions when 1 then 0 else "fanout".reroute(s.no, 0, v_event_seq) end)
              into v_streams, v_parts
              from "fanout".stream s
             where "fanout".is_copied(s.no, s.included, publish_few.stream, (select e.streams from "fanout".event e where e.seq = v_event_seq));
        end if;
        for i in 0 .. pg_catalog.cardinality(v_streams) loop
            if i > 0 then
                stream := v_streams[i];
                publish_few.partition := v_parts[i];
            end if;
            select l.position, l.committed_at into v_position, committed_at
              from "fanout".log l
             where l.stream = publish_few.stream and l.partition = publish_few.partition
             order by l.position desc limit 1;
            "position" := coalesce(v_position + 1, 0);
            committed_at := greatest(committed_at, v_now);
            insert into "fanout".log (stream, partition, position, event_seq, committed_at)
            values (publish_few.stream, publish_few.partition, publish_few.position, v_event_seq, publish_few.committed_at);
            return next;
        end loop;
    end loop;
    if "position" is null then
        return next;
    end if;
end
$$;

CREATE FUNCTION fanout.published_partition(p_stream integer, p_partition integer, p_event_seq bigint, p_repartitioned integer[]) RETURNS integer
    LANGUAGE sql STABLE
    AS $$
    select case when p_partition >= 65536 or p_stream = any (p_repartitioned)
        then "fanout".reroute(p_stream, p_partition, p_event_seq)
        else p_partition
    end
$$;

CREATE FUNCTION fanout.put_behind(p_instance bigint, p_entity bigint, p_no bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    if (select i.policy from "fanout".queue_instance i where i.no = p_instance) = 'FIFO' then
        update "fanout".queue_held h
           set state = 'BEHIND', due_at = null
         where h.ctid = any (array(
               select k.ctid from "fanout".queue_held k
                where k.instance = p_instance and k.entity_no = p_entity and k.no > p_no and k.state <> 'DEAD'
                  and case when k.state = 'WAITING' then k.due_at <= now() end
                  for no key update skip locked));
    end if;
end
$$;

CREATE FUNCTION fanout.queue_depth(p_instance bigint, p_most integer) RETURNS integer
    LANGUAGE sql STABLE
    AS $$
    select count(*)::integer
      from ((select from "fanout".queue_item q
              where q.instance = p_instance
                and q.no >= coalesce((select f.floor from "fanout".queue_flight f where f.instance = p_instance order by f.step desc limit 1), 0)
              limit p_most)
            union all
            (select from "fanout".queue_held h where h.instance = p_instance and h.state <> 'DEAD' limit p_most)
            limit p_most) c
$$;

CREATE FUNCTION fanout.quoted_text(p_value text) RETURNS text
    LANGUAGE sql STABLE STRICT
    AS $$
    select case when pg_catalog.octet_length(p_value) <= 512 then pg_catalog.to_json(p_value)::text
                else pg_catalog.format('of %s bytes', pg_catalog.octet_length(p_value)) end
$$;

CREATE FUNCTION fanout.raise_sequences(p_sample integer) RETURNS SETOF text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET lock_timeout TO '2s'
    SET jit TO 'off'
    AS $$
declare
    v_mark   record;
    v_lane   integer;
    v_lanes  integer[];
    v_first  bigint;
    v_rows   bigint;
    v_remedy text;
begin
    -- MUST read the data before the sequence: a value drawn in between would otherwise look as if it were ahead.
    select string_agg(format('select setval(%L, %s);', m.sequence, m.highest), ' ') into v_remedy
      from "fanout".sequence_marks(p_sample) m
     where m.highest >= "fanout".sequence_next(m.sequence);
    if v_remedy is null and not exists (select from "fanout".misnumbered_lanes()) then
        return;
    end if;

    begin
        -- In the order of an append, so that appenders wait here and hold no sequence meanwhile.
        lock table "fanout".entity, "fanout".outbox in share row exclusive mode;
        -- Waits for every transaction that has checked the sequences, so that none records a refusal after the repair.
        alter sequence "fanout".sequence_check restart;
        v_lanes := array(select * from "fanout".misnumbered_lanes());
        for v_mark in select * from "fanout".sequence_marks(null) loop
            if v_mark.highest >= "fanout".sequence_next(v_mark.sequence) then
                -- ALTER SEQUENCE blocks nextval until the commit. setval would not, and could move a sequence back.
                execute format('alter sequence %s cache 1', v_mark.sequence);
                execute format('alter sequence %s restart with %s', v_mark.sequence,
                               greatest(v_mark.highest + 1, "fanout".sequence_next(v_mark.sequence)));
                return next v_mark.sequence::text;
            end if;
        end loop;

        -- Moves the waiting rows above the frontier, in the order of their events. An event whose seq is too low follows
        -- the earlier versions of its entity.
        foreach v_lane in array v_lanes loop
            v_first := "fanout".outbox_id(v_lane);
            update "fanout".outbox o set id = v_first + n.nth
              from (select w.id, row_number() over (order by w.seq, w.version, w.id) - 1 as nth
                      from (select u.id, e.version, max(u.event_seq) over (partition by e.entity_no order by e.version) as seq
                              from "fanout".outbox u
                              left join lateral (select v.entity_no, v.version from "fanout".event v
                                                  where v.seq = u.event_seq limit 1) e on true
                             where u.lane = v_lane) w) n
             where o.lane = v_lane and o.id = n.id;
            get diagnostics v_rows = row_count;
            perform setval(('"fanout".outbox_lane_' || v_lane)::regclass, v_first + v_rows);
            return next '"fanout".outbox_lane_' || v_lane;
        end loop;
    exception when insufficient_privilege then
        raise exception using errcode = 'FO008', message = format(
            'sequences are behind their data, and role %s may not raise them (%s). Stop all writers and run as their owner: %s',
            current_user, sqlerrm, v_remedy);
    end;
end
$$;

CREATE FUNCTION fanout.reached_streams(p_entity_no bigint, p_type text) RETURNS integer[]
    LANGUAGE plpgsql STABLE
    AS $$
begin
    return array(
        select pg_catalog.unnest(v.streams) from "fanout".event v where v.entity_no = p_entity_no
        union
        select pg_catalog.unnest("fanout".expired_streams(p_entity_no, p_type))
        union
        select s.no
          from "fanout".pruned p
          join "fanout".stream s on p.stream = any (s.no || s.included)
         where not exists (select from "fanout".event v where v.entity_no = p_entity_no and v.version = 1)
           and (p_type = any (s.entity_types)
                or exists (select from "fanout".attachment a
                            cross join lateral (select from "fanout".gate g
                                                 where g.attachment = a.no and g.entity_no = p_entity_no limit 1) g
                            where a.stream = s.no)));
end
$$;

CREATE FUNCTION fanout.record_discarded_item() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    v_cause text;
begin
    perform from "fanout".entity t where t.no = old.entity_no and old.cause <> '' for share skip locked;
    if found then
        select pg_catalog.split_part(old.cause, pg_catalog.chr(10), 1) into v_cause from "fanout".event e
         where e.entity_no = old.entity_no and e.version = old.version and e.headers -> 'fanout-erased' is null;
    end if;
    insert into "fanout".event_outcome (entity_no, version, instance, outcome, cause)
    select old.entity_no, old.version, i.no, 'DISCARDED', v_cause
      from "fanout".queue_instance i where i.no = old.instance and i.removed_at is null
    on conflict do nothing;
    return null;
end
$$;

CREATE FUNCTION fanout.refresh_documents(definition text, ids text[] DEFAULT NULL::text[], condition text DEFAULT NULL::text, force boolean DEFAULT false) RETURNS void
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_variable
declare
    v_ids    text[] := pg_catalog.array_remove(ids, null);
    v_denial text;
begin
    if not exists (select from "fanout".document_definition d where d.name = definition) then
        raise exception using errcode = 'undefined_object',
            message = pg_catalog.format('documents %s do not exist', coalesce("fanout".quoted_text(definition), 'null')),
            detail = pg_catalog.format('Stored definitions: %s.', array(select d.name from "fanout".document_definition d order by 1)),
            hint = 'Correct the name, or first start an application that declares the documents.';
    end if;
    if ids is not null and condition is not null then
        raise exception using errcode = 'invalid_parameter_value', message = 'ids and condition exclude each other',
            hint = 'Omit one of the two arguments.';
    end if;
    if condition is not null then
        begin
            v_ids := "fanout".document_evaluate_condition(definition, condition);
        exception
            when insufficient_privilege then
                v_denial := sqlerrm;
            when undefined_table or undefined_function or undefined_object then
                -- The search path skips a schema without USAGE. The condition is wrong only if the query works without it.
                begin
                    perform "fanout".document_evaluate_condition(definition, 'false');
                exception when syntax_error_or_access_rule_violation then
                    v_denial := sqlerrm;
                end;
                if v_denial is null then
                    raise;
                end if;
        end;
    end if;
    if v_denial is not null then
        raise warning using
            message = pg_catalog.format('role %I cannot evaluate the condition, so all documents are refreshed: %s', current_user, v_denial),
            hint = 'Pass ids instead, or use a role that can read all rows of the query and the condition.';
        -- A node of an earlier release would run a stored condition with its own privileges.
        condition := null;
    end if;
    insert into "fanout".document_job (definition, reason, keys, condition, force, confirmed)
    values (definition, 'request', v_ids, case when v_ids is null then condition end, force is true, ids is not null);
    perform "fanout".document_append(definition || '.refreshes', 'continue', '[]');
end
$$;

CREATE FUNCTION fanout.refuse_node_below_required() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
declare
    v_required integer;
begin
    perform pg_catalog.pg_advisory_xact_lock_shared(tg_relid::integer, 2);
    select max(h.version::integer) into v_required from "fanout".flyway_schema_history h;
    if new.schema_version < v_required then
        raise object_not_in_prerequisite_state using message = pg_catalog.format(
            'node %s cannot join: the schema requires version %s, which its release does not know; upgrade fanout in that process',
            new.name, v_required);
    end if;
    return new;
end
$$;

CREATE FUNCTION fanout.refuse_writes() RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    perform pg_catalog.setval('"fanout".sequence_check', 0);
    raise exception using errcode = '53000', message =
        'fanout''s sequences are behind their data, as after a move by logical replication, so this write could be lost or misrouted.'
        ' A node raises them when it starts or detects the move. To raise them now, run: select "fanout".raise_sequences(null);';
end
$$;

CREATE FUNCTION fanout.release_entity() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    perform "fanout".follow(array[old.instance], array[old.entity_no]);
    return null;
end
$$;

CREATE FUNCTION fanout.require_version(p_version integer, p_feature text) RETURNS boolean
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
    if exists (select from "fanout".flyway_schema_history h where h.version::integer >= p_version) then
        return true;
    end if;
    if not exists (select from "fanout".flyway_schema_history h where starts_with(h.script, 'V' || p_version || '__')) then
        raise invalid_parameter_value using message = format('the schema has no migration %s: migrate it first', p_version);
    end if;
    -- MUST precede the query: either this transaction sees an older node, or refuse_node_below_required sees the new version.
    perform pg_advisory_xact_lock('"fanout".node'::regclass::oid::integer, 2);
    if exists (select from "fanout".node n where n.schema_version < p_version) then
        return false;
    end if;
    update "fanout".flyway_schema_history h
       set version = substring(h.script, '^V([0-9]+)__')
     where h.version is null and substring(h.script, '^V([0-9]+)__')::integer <= p_version;
    return true;
end
$$;

CREATE FUNCTION fanout.reroute(p_stream integer, p_partition integer, p_event_seq bigint) RETURNS integer
    LANGUAGE plpgsql STABLE STRICT
    AS $$
declare
    v_stream "fanout".stream;
    v_size   integer;
    v_entity record;
begin
    select * into v_stream from "fanout".stream s where s.no = p_stream;
    v_size := "fanout".current_set_size(v_stream);
    if p_partition / 65536 = v_size then
        return v_stream.partitions - v_size + p_partition % 65536;
    end if;
    select n.tenant, n.type, n.id into v_entity
      from "fanout".event v
     cross join lateral (select k.tenant, k.type, k.id from "fanout".entity k where k.no = v.entity_no limit 1) n
     where v.seq = p_event_seq;
    return coalesce(
        v_stream.partitions - v_size + "fanout".hash_partition(v_stream.partitioner, v_size, v_entity.tenant, v_entity.type, v_entity.id), 0);
end
$$;

CREATE FUNCTION fanout.reset_sequence_check() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
    if pg_sequence_last_value('"fanout".sequence_check') = "fanout".server_stamp() then
        if current_setting('transaction_read_only')::boolean then
            perform set_config('default_transaction_read_only', 'off', false);
        else
            perform setval('"fanout".sequence_check', 1);
        end if;
    end if;
    return null;
end
$$;

CREATE FUNCTION fanout.sequence_marks(p_sample integer) RETURNS TABLE(sequence regclass, highest bigint)
    LANGUAGE sql STABLE
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
    select pg_catalog.pg_get_serial_sequence('"fanout".' || t.name,
               case t.name when 'event' then 'seq' when 'node' then 'id' else 'no' end)::regclass,
           "fanout".highest_number(t.name, p_sample)
      from pg_catalog.unnest(array['stream', 'entity', 'event', 'frontier', 'attachment', 'node', 'rebuild', 'queue',
                                   'queue_instance', 'queue_item', 'rollup_part', 'document_job']) t (name)
    union all
    select '"fanout".queue_change'::regclass,
           (select max((select max(i.change) from "fanout".queue_instance i where i.queue = q.no)) from "fanout".queue q)
    union all
    select ('"fanout".outbox_lane_' || l.lane)::regclass,
           greatest((select max(o.id) from "fanout".outbox o where o.lane = l.lane),
                    (select f.mark from "fanout".frontier f where f.lane = l.lane order by f.no desc limit 1))
      from pg_catalog.generate_series(0, 7) l (lane)
    union all
    select '"fanout".sequence_check'::regclass, case when c.last_value = 0 then 1 end from "fanout".sequence_check c
$$;

CREATE FUNCTION fanout.sequence_next(p_sequence regclass) RETURNS bigint
    LANGUAGE plpgsql
    AS $$
declare
    v_next bigint;
begin
    execute pg_catalog.format('select last_value + is_called::integer from %s', p_sequence) into v_next;
    return v_next;
end
$$;

CREATE FUNCTION fanout.server_stamp() RETURNS bigint
    LANGUAGE plpgsql IMMUTABLE
    AS $$
begin
    return (pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()) * 1000000)::bigint
           + '"fanout".sequence_check'::pg_catalog.regclass::pg_catalog.oid::bigint;
end
$$;

CREATE FUNCTION fanout.set_partition(p_stream fanout.stream, p_set integer, p_tenant text, p_type text, p_id text) RETURNS integer
    LANGUAGE plpgsql STABLE STRICT
    AS $$
declare
    v_start integer := "fanout".set_start(p_stream, p_set);
begin
    return v_start + "fanout".hash_partition(
        p_stream.partitioner, "fanout".set_start(p_stream, p_set + 1) - v_start, p_tenant, p_type, p_id);
end
$$;

CREATE FUNCTION fanout.set_start(p_stream fanout.stream, p_set integer) RETURNS integer
    LANGUAGE plpgsql IMMUTABLE STRICT
    AS $$
declare
    v_start integer := 0;
begin
    if p_set > pg_catalog.cardinality(p_stream.sealed_sets) then
        return p_stream.partitions;
    end if;
    for i in 1 .. p_set loop
        v_start := v_start + p_stream.sealed_sets[i];
    end loop;
    return v_start;
end
$$;

CREATE FUNCTION fanout.settle_held(p_instances bigint[], p_nos bigint[], p_entities bigint[], p_tries integer[], p_newest bigint[]) RETURNS SETOF integer
    LANGUAGE plpgsql
    AS $$
begin
    perform "fanout".lock_held(p_instances, p_entities);
    return query
    with asked as materialized (
        select a.nth::integer as nth, a.instance, a.no, a.try, timestamptz 'epoch' + a.newest * interval '1 microsecond' as newest
          from unnest(p_instances, p_nos, p_tries, p_newest) with ordinality a (instance, no, try, newest, nth)
    ), known as materialized (
        select h.instance, h.no
          from asked a
         cross join lateral (select t.instance, t.no from "fanout".queue_held t
                              where t.instance = a.instance and t.no = a.no and t.attempts = a.try and t.state = 'IN_FLIGHT'
                                and t.enqueued_at <= a.newest
                                for update) h
    ), gone as (
        delete from "fanout".queue_held h using known k where h.instance = k.instance and h.no = k.no
        returning h.instance, h.no, h.attempts
    )
    select a.nth from asked a where (a.instance, a.no, a.try) not in (select g.instance, g.no, g.attempts from gone g);
    -- MUST be a statement of its own, see follow.
    perform "fanout".follow(p_instances, p_entities);
end
$$;

CREATE FUNCTION fanout.skip_known_child_filter() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    if exists (select from "fanout".child_filter f
                where f.child = new.child and f.attachment = new.attachment and f.digest = new.digest) then
        return null;
    end if;
    return new;
end
$$;

CREATE FUNCTION fanout.span(p_from bigint, p_to bigint) RETURNS SETOF bigint
    LANGUAGE sql IMMUTABLE STRICT ROWS 1
    AS $$
    select pg_catalog.generate_series(p_from, p_to - 1)
$$;

CREATE FUNCTION fanout.store_code_key() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    new.code_key := "fanout".code_key(new.cause);
    return new;
end
$$;

CREATE FUNCTION fanout.tenant_sequences(p_instances bigint[], p_entities bigint[], p_versions bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql STABLE SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    SET plan_cache_mode TO 'force_generic_plan'
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
    return array(
        select coalesce((select (select l.tenant_seq from "fanout".log l
                                  where l.stream = d.stream and l.partition = d.partition and l.position = d.position)
                           from "fanout".queue_delivered d
                          where d.instance = u.instance and d.entity_no = u.entity_no and d.version = u.version), 0)
          from unnest(p_instances, p_entities, p_versions) with ordinality u (instance, entity_no, version, nth)
         order by u.nth);
end
$$;

CREATE FUNCTION fanout.timeline(OUT system bigint, OUT timeline integer) RETURNS record
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
    begin
        system := (select c.system_identifier from pg_control_system() c);
    exception
        when insufficient_resources or operator_intervention or system_error then raise;
        when others then system := 0;
    end;
    timeline := "fanout".wal_timeline();
end
$$;

CREATE FUNCTION fanout.wake(p_key bigint, p_channel text, p_always boolean) RETURNS boolean
    LANGUAGE sql
    AS $$
    select case
        when p_key is null then false
        when p_always then pg_catalog.pg_notify(p_channel, pg_catalog.pg_current_xact_id()::text) is not null
        when pg_catalog.pg_try_advisory_lock_shared(p_key) then
            case when pg_catalog.pg_advisory_unlock_shared(p_key)
                then pg_catalog.pg_notify(p_channel, pg_catalog.pg_current_xact_id()::text) is not null end
        else false
    end
$$;

CREATE FUNCTION fanout.wake_key(p_lane integer) RETURNS bigint
    LANGUAGE sql STABLE
    AS $$
    select ('x' || pg_catalog.encode(pg_catalog.sha256(
                pg_catalog.convert_to(pg_catalog.current_database()::text, 'UTF8') || pg_catalog.decode('00', 'hex')
                || pg_catalog.convert_to(pg_catalog.btrim('"fanout"', '"'), 'UTF8') || pg_catalog.decode('00', 'hex')
                || pg_catalog.convert_to('lane/' || p_lane::text, 'UTF8')), 'hex'))::bit(64)::bigint
$$;

CREATE FUNCTION fanout.wake_keys() RETURNS bigint[]
    LANGUAGE sql IMMUTABLE
    AS $$
    select array(select "fanout".wake_key(l.lane) from pg_catalog.generate_series(0, 7) l (lane) order by l.lane)
$$;

CREATE FUNCTION fanout.wake_lane(p_lane integer) RETURNS boolean
    LANGUAGE sql
    AS $$
    select "fanout".wake(
        ("fanout".wake_keys())[p_lane + 1],
        'fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex(("fanout".wake_keys())[p_lane + 1]), 16, '0'), false)
$$;

CREATE FUNCTION fanout.wal_timeline() RETURNS integer
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $$
begin
    if pg_is_in_recovery() then
        return null;
    end if;
    return ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::integer;
exception
    when insufficient_resources or operator_intervention or system_error then raise;
    when others then return 0;
end
$$;

CREATE TABLE fanout.attachment (
    no integer NOT NULL,
    child text NOT NULL,
    stream integer NOT NULL,
    target integer,
    epoch text NOT NULL,
    kind text NOT NULL,
    delay interval DEFAULT '00:00:00'::interval NOT NULL,
    paused boolean DEFAULT false NOT NULL,
    declared jsonb NOT NULL,
    attached_at timestamp with time zone DEFAULT 
CASE
    WHEN fanout.may_draw('attachment'::text, to_regclass('"fanout".attachment_no_seq'::text)) THEN clock_timestamp()
    ELSE NULL::timestamp with time zone
END NOT NULL,
    needs_rebuild boolean DEFAULT false NOT NULL,
    missed boolean DEFAULT false NOT NULL,
    detached_at timestamp with time zone,
    generation integer DEFAULT 0 NOT NULL,
    last_entity bigint DEFAULT 0 NOT NULL,
    reading_set integer DEFAULT 0 NOT NULL,
    store_id text,
    store_epoch text,
    store_emptied boolean DEFAULT false NOT NULL,
    loss_accepted_at timestamp with time zone,
    start_accepted_at timestamp with time zone,
    last_store_id text,
    max_attempts integer DEFAULT 0 NOT NULL,
    has_fallback boolean DEFAULT false NOT NULL,
    drop_behind boolean DEFAULT false NOT NULL,
    awaited_filters text[] DEFAULT '{}'::text[] NOT NULL,
    awaited_types text[] DEFAULT '{}'::text[] NOT NULL,
    keeps_order boolean DEFAULT false NOT NULL,
    store_writer text DEFAULT fanout.identify_database(),
    takeover_by text,
    diverges_at bigint[],
    settings jsonb DEFAULT '{}'::jsonb NOT NULL
);

ALTER TABLE fanout.attachment ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.attachment_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.cursor (
    attachment integer NOT NULL,
    partition integer NOT NULL,
    step bigint NOT NULL,
    "position" bigint NOT NULL,
    anchor bigint NOT NULL,
    applied bigint NOT NULL,
    gated bigint NOT NULL,
    skipped bigint NOT NULL,
    filtered bigint NOT NULL,
    parked bigint NOT NULL,
    discarded bigint NOT NULL,
    lost bigint NOT NULL,
    advanced_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
)
WITH (autovacuum_vacuum_threshold='2000', autovacuum_vacuum_scale_factor='0', vacuum_truncate=off);

CREATE TABLE fanout.rebuild (
    no integer NOT NULL,
    child text NOT NULL,
    attachment integer NOT NULL,
    generation integer NOT NULL,
    copies integer NOT NULL,
    form text NOT NULL,
    state text NOT NULL,
    effects boolean NOT NULL,
    cancelled boolean DEFAULT false NOT NULL,
    last_entity bigint NOT NULL,
    events bigint NOT NULL,
    cause text,
    began_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    ended_at timestamp with time zone,
    discarded boolean DEFAULT false NOT NULL,
    forced boolean DEFAULT false NOT NULL,
    tables text[],
    tables_digest text,
    live_rows bigint[],
    copy_rows bigint[],
    first_counted_at timestamp with time zone,
    last_counted_at timestamp with time zone,
    activated boolean DEFAULT false NOT NULL,
    previous_live_rows bigint[],
    accepts_fewer_rows boolean DEFAULT false NOT NULL,
    switch_attempts integer DEFAULT 0 NOT NULL,
    next_switch_at timestamp with time zone,
    blocked_by text,
    activation_pending boolean DEFAULT false NOT NULL
);

CREATE TABLE fanout.rebuild_place (
    rebuild integer NOT NULL,
    partition integer NOT NULL,
    step bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    examined bigint NOT NULL,
    applied bigint NOT NULL,
    through boolean NOT NULL
)
WITH (autovacuum_vacuum_threshold='2000', autovacuum_vacuum_scale_factor='0', vacuum_truncate=off);

CREATE VIEW fanout.filling AS
 WITH place AS MATERIALIZED (
         SELECT r.attachment,
            r.began_at,
            p.partition,
            COALESCE(h.examined, (0)::bigint) AS examined,
            COALESCE(h.through, false) AS through,
            (r.events - (COALESCE(sum(h.examined) OVER (PARTITION BY r.no), (0)::numeric))::bigint) AS remaining
           FROM ((((fanout.rebuild r
             JOIN fanout.attachment a ON ((a.no = r.attachment)))
             JOIN fanout.stream s ON ((s.no = a.stream)))
             CROSS JOIN LATERAL ( SELECT (fanout.span((0)::bigint, (s.partitions)::bigint))::integer AS partition) p)
             LEFT JOIN LATERAL ( SELECT l.examined,
                    l.through
                   FROM fanout.rebuild_place l
                  WHERE ((l.rebuild = r.no) AND (l.partition = p.partition))
                  ORDER BY l.step DESC
                 LIMIT 1) h ON (true))
          WHERE (r.state = ANY (ARRAY['EMPTYING'::text, 'FILLING'::text]))
        )
 SELECT k.attachment,
    k.partition,
    k.began_at,
    k.examined,
    GREATEST((((k.remaining + row_number() OVER (w ORDER BY k.partition)) - 1) / count(*) OVER w), (1)::bigint) AS unfilled
   FROM place k
  WHERE (NOT k.through)
  WINDOW w AS (PARTITION BY k.attachment);

CREATE TABLE fanout.log (
    stream integer NOT NULL,
    partition integer NOT NULL,
    "position" bigint NOT NULL,
    event_seq bigint NOT NULL,
    committed_at timestamp with time zone NOT NULL,
    tenant_seq bigint
);

CREATE TABLE fanout.parked_event (
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    "position" bigint NOT NULL,
    committed_at timestamp with time zone NOT NULL,
    attachment integer NOT NULL,
    partition integer NOT NULL,
    replayed boolean DEFAULT false NOT NULL,
    tenant_seq bigint
);

CREATE VIEW fanout.progress AS
 SELECT a.no AS attachment,
    a.child,
    s.no AS stream,
    s.name AS stream_name,
    p.partition,
    a.delay,
    a.attached_at,
    a.needs_rebuild,
    c.step,
    c."position",
    c.anchor,
    c.applied,
    c.gated,
    c.skipped,
    c.filtered,
    c.parked,
    c.discarded,
    c.lost,
    GREATEST(h.head, c."position") AS head,
        CASE
            WHEN (a.delay = '00:00:00'::interval) THEN GREATEST(h.head, c."position")
            ELSE ( WITH RECURSIVE search(low, high) AS (
                     SELECT c."position",
                        GREATEST(h.head, c."position") AS "greatest"
                    UNION ALL
                     SELECT
                            CASE
                                WHEN m.due THEN (m.middle + 1)
                                ELSE k_1.low
                            END AS low,
                            CASE
                                WHEN m.due THEN k_1.high
                                ELSE m.middle
                            END AS middle
                       FROM (search k_1
                         CROSS JOIN LATERAL ( SELECT ((k_1.low + k_1.high) / 2) AS middle,
                                COALESCE(( SELECT (l.committed_at <= (( SELECT clock_timestamp() AS clock_timestamp) - a.delay))
                                       FROM fanout.log l
                                      WHERE ((l.stream = s.no) AND (l.partition = p.partition) AND (l."position" = ((k_1.low + k_1.high) / 2)))), true) AS due) m)
                      WHERE (k_1.low < k_1.high)
                    )
             SELECT max(k.low) AS max
               FROM search k)
        END AS due,
    GREATEST(( SELECT ((( SELECT clock_timestamp() AS clock_timestamp) - l.committed_at) - a.delay)
           FROM fanout.log l
          WHERE ((l.stream = s.no) AND (l.partition = p.partition) AND (l."position" >= c."position"))
          ORDER BY l."position"
         LIMIT 1), (( SELECT clock_timestamp() AS clock_timestamp) - f.began_at), (( SELECT clock_timestamp() AS clock_timestamp) - u.since), '00:00:00'::interval) AS age,
        CASE
            WHEN (c."position" > c.anchor) THEN GREATEST(((c.advanced_at - a.delay) - ( SELECT l.committed_at
               FROM fanout.log l
              WHERE ((l.stream = s.no) AND (l.partition = p.partition) AND (l."position" = (c."position" - 1))))), '00:00:00'::interval)
            ELSE NULL::interval
        END AS apply,
    ( SELECT count(*) AS count
           FROM ( SELECT
                   FROM fanout.parked_event k_1
                  WHERE ((k_1.attachment = a.no) AND (k_1.partition = p.partition) AND (k_1."position" >= '4611686018427387904'::bigint))
                  ORDER BY k_1."position"
                 LIMIT 10000) k) AS parked_of_history,
    COALESCE(f.unfilled, (0)::bigint) AS unfilled,
    COALESCE(f.examined, (0)::bigint) AS examined,
    COALESCE(u.changes, (0)::bigint) AS unresolved
   FROM ((((((fanout.elements(ARRAY( SELECT t.*::fanout.attachment AS t
           FROM fanout.attachment t
          WHERE (t.detached_at IS NULL))) a(no, child, stream, target, epoch, kind, delay, paused, declared, attached_at, needs_rebuild, missed, detached_at, generation, last_entity, reading_set, store_id, store_epoch, store_emptied)
     JOIN fanout.stream s ON ((s.no = a.stream)))
     CROSS JOIN LATERAL ( SELECT (fanout.span((0)::bigint, (s.partitions)::bigint))::integer AS partition) p)
     CROSS JOIN LATERAL ( SELECT k.attachment,
            k.partition,
            k.step,
            k."position",
            k.anchor,
            k.applied,
            k.gated,
            k.skipped,
            k.filtered,
            k.parked,
            k.discarded,
            k.lost,
            k.advanced_at
           FROM fanout.cursor k
          WHERE ((k.attachment = a.no) AND (k.partition = p.partition))
          ORDER BY k.step DESC
         LIMIT 1) c)
     CROSS JOIN LATERAL ( SELECT COALESCE(( SELECT (l."position" + 1)
                   FROM fanout.log l
                  WHERE ((l.stream = s.no) AND (l.partition = p.partition))
                  ORDER BY l."position" DESC
                 LIMIT 1), (0)::bigint) AS head) h)
     LEFT JOIN LATERAL ( SELECT document_unresolved.changes,
            document_unresolved.since
           FROM fanout.document_unresolved("left"(a.child, '-9'::integer), 10000) document_unresolved(changes, since)
          WHERE ((p.partition = (s.partitions - 1)) AND (a.child ~~ '%.resolver'::text) AND (s.name = ("left"(a.child, '-9'::integer) || '.changes'::text)))
         OFFSET 0) u ON (true))
     LEFT JOIN fanout.filling f ON (((f.attachment = a.no) AND (f.partition = p.partition))));

CREATE VIEW fanout.audit AS
 SELECT p.child,
    p.attached_at AS since,
    (sum((p.head - p.anchor)))::bigint AS published,
    (sum(p.applied))::bigint AS applied,
    (sum(p.gated))::bigint AS gated,
    (sum(p.skipped))::bigint AS skipped,
    (sum(p.filtered))::bigint AS filtered,
    (sum(p.parked))::bigint AS parked,
    (sum(p.discarded))::bigint AS discarded,
    (sum(p.lost))::bigint AS lost,
    (sum((p.head - p."position")))::bigint AS pending,
    bool_and(((p.head - p.anchor) = ((((((((p.applied + p.gated) + p.skipped) + p.filtered) + p.parked) + p.discarded) + p.lost) + p.head) - p."position"))) AS balanced
   FROM fanout.progress p
  GROUP BY p.attachment, p.child, p.attached_at;

CREATE TABLE fanout.audit_finding (
    audit text NOT NULL,
    key_hash bytea NOT NULL,
    exact_key text NOT NULL,
    key text NOT NULL,
    kind text NOT NULL,
    tenant text,
    entity_type text,
    entity_id text,
    fields text[] NOT NULL,
    found_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);

CREATE VIEW fanout.audit_findings AS
 SELECT f.audit,
    f.kind,
    f.key,
    f.tenant,
    f.entity_type,
    f.entity_id,
    f.fields,
    f.found_at
   FROM fanout.audit_finding f;

CREATE TABLE fanout.audit_run (
    name text NOT NULL,
    shadow boolean NOT NULL,
    repairable boolean DEFAULT true NOT NULL,
    max_age interval NOT NULL,
    created_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    seen_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    state text DEFAULT 'idle'::text NOT NULL,
    error text,
    repair_refusal text,
    limitations text,
    repaired bigint DEFAULT 0 NOT NULL,
    requested_pass bigint DEFAULT 0 NOT NULL,
    requested_cap integer DEFAULT 0 NOT NULL,
    pass bigint DEFAULT 0 NOT NULL,
    epoch text DEFAULT ''::text NOT NULL,
    started_at timestamp with time zone DEFAULT '1970-01-01 00:00:00+00'::timestamp with time zone NOT NULL,
    phase text DEFAULT 'DONE'::text NOT NULL,
    "position" text,
    checked bigint DEFAULT 0 NOT NULL,
    skipped bigint DEFAULT 0 NOT NULL,
    repaired_in_pass bigint DEFAULT 0 NOT NULL,
    unlisted bigint[] DEFAULT '{0,0,0}'::bigint[] NOT NULL,
    last_unlisted bigint[] DEFAULT '{0,0,0}'::bigint[] NOT NULL,
    last_pass bigint,
    last_pass_started_at timestamp with time zone,
    last_pass_completed_at timestamp with time zone,
    last_pass_checked bigint,
    last_pass_skipped bigint
)
WITH (fillfactor='50');

CREATE VIEW fanout.audit_status AS
 SELECT r.name,
    r.shadow,
        CASE
            WHEN (r.seen_at < (clock_timestamp() - '00:01:00'::interval)) THEN 'stopped'::text
            ELSE r.state
        END AS state,
    (f.missing + GREATEST(r.unlisted[1], r.last_unlisted[1])) AS missing,
    (f.different + GREATEST(r.unlisted[2], r.last_unlisted[2])) AS different,
    (f.excess + GREATEST(r.unlisted[3], r.last_unlisted[3])) AS excess,
    r.repaired,
    r.checked AS progress,
    r.last_pass,
    r.last_pass_started_at,
    r.last_pass_completed_at,
    r.last_pass_checked,
    r.last_pass_skipped,
    GREATEST((clock_timestamp() - COALESCE(r.last_pass_completed_at, r.created_at)), '00:00:00'::interval) AS age,
    r.error,
    r.repair_refusal,
    r.limitations,
    ((clock_timestamp() - COALESCE(r.last_pass_completed_at, r.created_at)) > r.max_age) AS overdue,
    r.repairable
   FROM (fanout.audit_run r
     CROSS JOIN LATERAL ( SELECT count(*) FILTER (WHERE (k.kind = 'missing'::text)) AS missing,
            count(*) FILTER (WHERE (k.kind = 'different'::text)) AS different,
            count(*) FILTER (WHERE (k.kind = 'excess'::text)) AS excess
           FROM fanout.audit_finding k
          WHERE (k.audit = r.name)) f);

CREATE TABLE fanout.event (
    seq bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    occurred_at timestamp with time zone DEFAULT 
CASE
    WHEN fanout.may_append() THEN clock_timestamp()
    ELSE NULL::timestamp with time zone
END NOT NULL,
    id uuid NOT NULL,
    size integer NOT NULL,
    span integer,
    deleted boolean NOT NULL,
    type text NOT NULL,
    streams integer[] NOT NULL,
    key text,
    payload jsonb NOT NULL,
    headers jsonb
);

CREATE TABLE fanout.frontier (
    lane integer NOT NULL,
    no bigint NOT NULL,
    mark bigint NOT NULL,
    missing_from bigint[] NOT NULL,
    missing_to bigint[] NOT NULL,
    looked_at timestamp with time zone DEFAULT now() NOT NULL
)
WITH (autovacuum_vacuum_threshold='1000', autovacuum_vacuum_scale_factor='0', vacuum_truncate=off);

CREATE TABLE fanout.node (
    id bigint NOT NULL,
    name text NOT NULL,
    heartbeat bigint DEFAULT 0 NOT NULL,
    lease_length interval NOT NULL,
    children text[] NOT NULL,
    joined_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    listener_pid integer,
    listener_start timestamp with time zone,
    looked_at timestamp with time zone[],
    knows_sets boolean DEFAULT false NOT NULL,
    schema_version integer DEFAULT 15 NOT NULL
)
WITH (fillfactor='50');

CREATE TABLE fanout.outbox (
    id bigint NOT NULL,
    event_seq bigint NOT NULL,
    lane integer NOT NULL,
    stream integer NOT NULL,
    partition integer NOT NULL,
    written_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
)
WITH (autovacuum_vacuum_threshold='10000', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_cost_delay='0', autovacuum_vacuum_insert_threshold='-1', vacuum_truncate=off);

CREATE VIEW fanout.unpublished AS
 SELECT n.lane,
    o.id,
    o.event_seq,
    o.stream,
    o.partition,
    o.written_at,
    (o.id > COALESCE(f.mark, (0)::bigint)) AS fresh
   FROM ((fanout.elements(ARRAY( SELECT DISTINCT s.lane
           FROM fanout.stream s)) n(lane)
     LEFT JOIN LATERAL ( SELECT k.mark,
            k.missing_from,
            k.missing_to
           FROM fanout.frontier k
          WHERE (k.lane = n.lane)
          ORDER BY k.no DESC
         LIMIT 1) f ON (true))
     CROSS JOIN LATERAL ( SELECT m.id,
            m.event_seq,
            m.lane,
            m.stream,
            m.partition,
            m.written_at
           FROM (( SELECT f.missing_from[i.nth] AS low,
                    f.missing_to[i.nth] AS high
                   FROM ( SELECT (fanout.span((1)::bigint, ((cardinality(f.missing_from) + 1))::bigint))::integer AS nth) i) r
             CROSS JOIN LATERAL ( SELECT w.id,
                    w.event_seq,
                    w.lane,
                    w.stream,
                    w.partition,
                    w.written_at
                   FROM fanout.outbox w
                  WHERE ((w.lane = n.lane) AND ((w.id >= r.low) AND (w.id <= r.high)))
                  ORDER BY w.id
                 LIMIT ( SELECT '9223372036854775807'::bigint)) m)
        UNION ALL
         SELECT m.id,
            m.event_seq,
            m.lane,
            m.stream,
            m.partition,
            m.written_at
           FROM ( SELECT w.id,
                    w.event_seq,
                    w.lane,
                    w.stream,
                    w.partition,
                    w.written_at
                   FROM fanout.outbox w
                  WHERE ((w.lane = n.lane) AND (w.id > COALESCE(f.mark, (0)::bigint)) AND (w.id <= ( SELECT '9223372036854775807'::bigint)))
                  ORDER BY w.id
                 LIMIT ( SELECT '9223372036854775807'::bigint)) m) o);

CREATE VIEW fanout.backlog AS
 SELECT n.lane,
        CASE
            WHEN (w.counted <= 1000) THEN w.counted
            ELSE GREATEST(w.counted, ((( SELECT o.id
               FROM fanout.outbox o
              WHERE (o.lane = n.lane)
              ORDER BY o.id DESC
             LIMIT 1) - w.first) + 1))
        END AS waiting,
    COALESCE(GREATEST((( SELECT clock_timestamp() AS clock_timestamp) - w.since), '00:00:00'::interval), '00:00:00'::interval) AS age,
    ( SELECT GREATEST((clock_timestamp() - max(k.looked_at[(n.lane + 1)])), '00:00:00'::interval) AS "greatest"
           FROM fanout.node k
         HAVING (max(k.looked_at[(n.lane + 1)]) IS NOT NULL)) AS silence,
        CASE
            WHEN (f.looked_at <= t.committed_at) THEN GREATEST((f.looked_at - t.occurred_at), '00:00:00'::interval)
            ELSE NULL::interval
        END AS asleep,
        CASE
            WHEN (f.looked_at <= t.committed_at) THEN (t.committed_at - GREATEST(f.looked_at, t.occurred_at))
            ELSE NULL::interval
        END AS relay
   FROM (((fanout.elements(ARRAY( SELECT DISTINCT s.lane
           FROM fanout.stream s)) n(lane)
     CROSS JOIN LATERAL ( SELECT count(*) AS counted,
            min(u.written_at) AS since,
            COALESCE(min(u.id) FILTER (WHERE u.fresh), min(u.id)) AS first
           FROM ( SELECT p.lane,
                    p.id,
                    p.event_seq,
                    p.stream,
                    p.partition,
                    p.written_at,
                    p.fresh
                   FROM fanout.unpublished p
                  WHERE (p.lane = n.lane)
                 LIMIT 1001) u) w)
     LEFT JOIN LATERAL ( SELECT k.looked_at
           FROM fanout.frontier k
          WHERE (k.lane = n.lane)
          ORDER BY k.no DESC
         LIMIT 1) f ON (true))
     LEFT JOIN LATERAL ( SELECT h.committed_at,
            ( SELECT e.occurred_at
                   FROM fanout.event e
                  WHERE (e.seq = h.event_seq)) AS occurred_at
           FROM ((fanout.stream s
             CROSS JOIN LATERAL ( SELECT (fanout.span((0)::bigint, (s.partitions)::bigint))::integer AS partition) p)
             CROSS JOIN LATERAL ( SELECT l.committed_at,
                    l.event_seq
                   FROM fanout.log l
                  WHERE ((l.stream = s.no) AND (l.partition = p.partition))
                  ORDER BY l."position" DESC
                 LIMIT 1) h)
          WHERE ((s.lane = n.lane) AND (NOT (EXISTS ( SELECT
                   FROM fanout.attachment a
                  WHERE ((a.target = s.no) AND (a.detached_at IS NULL))))))
          ORDER BY h.committed_at DESC
         LIMIT 1) t ON (true));

CREATE TABLE fanout.lease (
    resource text NOT NULL,
    node bigint,
    token bigint DEFAULT 0 NOT NULL,
    ended boolean DEFAULT false NOT NULL,
    deaths integer DEFAULT 0 NOT NULL,
    calling text,
    crashed_in text[] DEFAULT '{}'::text[] NOT NULL
)
WITH (fillfactor='50');

CREATE VIEW fanout.blockers AS
 SELECT t.kind,
    t.what,
    t.pid,
    (t.held_by COLLATE "C") AS held_by,
    t.since
   FROM fanout.blocking_transactions() t(kind, what, pid, held_by, since)
UNION ALL
 SELECT 'lease'::text AS kind,
    l.resource AS what,
    n.listener_pid AS pid,
    COALESCE(n.name, (('node '::text || l.node) || ', which is gone'::text)) AS held_by,
    n.joined_at AS since
   FROM (fanout.lease l
     LEFT JOIN fanout.node n ON ((n.id = l.node)))
  WHERE (l.node IS NOT NULL)
UNION ALL
 SELECT 'wake lock'::text AS kind,
    ('lane/'::text || w.lane) AS what,
    k.pid,
    COALESCE(n.name, 'a session of no node'::text) AS held_by,
    k.backend_start AS since
   FROM ((( SELECT s.lane,
            encode(substr(sha256(((((convert_to((current_database())::text, 'UTF8'::name) || '\x00'::bytea) || convert_to(c.nspname, 'UTF8'::name)) || '\x00'::bytea) || convert_to(('lane/'::text || s.lane), 'UTF8'::name))), 1, 8), 'hex'::text) AS key
           FROM (( SELECT DISTINCT t.lane
                   FROM fanout.stream t) s
             CROSS JOIN ( SELECT (n_1.nspname)::text AS nspname
                   FROM (pg_class r
                     JOIN pg_namespace n_1 ON ((n_1.oid = r.relnamespace)))
                  WHERE (r.oid = ('fanout.stream'::regclass)::oid)) c)) w
     JOIN fanout.advisory_locks() k(key, pid, backend_start) ON ((k.key = w.key)))
     LEFT JOIN fanout.node n ON (((n.listener_pid = k.pid) AND (n.listener_start = COALESCE(k.backend_start, n.listener_start)))));

CREATE TABLE fanout.child_filter (
    child text NOT NULL,
    attachment integer NOT NULL,
    digest text NOT NULL
);

CREATE TABLE fanout.compacted (
    stream integer NOT NULL,
    before timestamp with time zone NOT NULL
);

CREATE TABLE fanout.gate (
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    attachment integer NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off);

CREATE VIEW fanout.divergence AS
 SELECT b.child,
    n.tenant,
    n.type,
    n.id,
    e.version,
    b.why,
    b.since
   FROM ((( SELECT p.child,
            p.attachment,
            r.event_seq,
            r.committed_at AS since,
            'pending'::text AS why
           FROM ((fanout.progress p
             CROSS JOIN LATERAL ( SELECT fanout.span(p."position", p.due) AS "position") o)
             CROSS JOIN LATERAL ( SELECT l.event_seq,
                    l.committed_at
                   FROM fanout.log l
                  WHERE ((l.stream = p.stream) AND (l.partition = p.partition) AND (l."position" = o."position"))
                 LIMIT 1) r)
        UNION ALL
         SELECT a.child,
            a.no,
            e_1.seq,
            k.committed_at,
            'parked'::text
           FROM ((fanout.elements(ARRAY( SELECT t.*::fanout.attachment AS t
                   FROM fanout.attachment t
                  WHERE (t.detached_at IS NULL))) a(no, child, stream, target, epoch, kind, delay, paused, declared, attached_at, needs_rebuild, missed, detached_at, generation, last_entity, reading_set, store_id, store_epoch, store_emptied, loss_accepted_at, start_accepted_at, last_store_id, max_attempts, has_fallback, drop_behind, awaited_filters, awaited_types, keeps_order, store_writer, takeover_by, diverges_at, settings)
             CROSS JOIN LATERAL ( SELECT k_1.entity_no,
                    k_1.version,
                    k_1.committed_at
                   FROM fanout.parked_event k_1
                  WHERE ((k_1.attachment = a.no) AND ((k_1.entity_no >= ( SELECT 0)) AND (k_1.entity_no <= ( SELECT '9223372036854775807'::bigint))))
                  ORDER BY k_1.entity_no, k_1.version
                 LIMIT ( SELECT '9223372036854775807'::bigint)) k)
             CROSS JOIN LATERAL ( SELECT v.seq
                   FROM fanout.event v
                  WHERE ((v.entity_no = k.entity_no) AND (v.version = k.version))
                 LIMIT 1) e_1)
        UNION ALL
         SELECT a.child,
            a.no,
            u.event_seq,
            u.written_at,
            'unpublished'::text
           FROM (fanout.elements(ARRAY( SELECT t.*::fanout.attachment AS t
                   FROM fanout.attachment t
                  WHERE (t.detached_at IS NULL))) a(no, child, stream, target, epoch, kind, delay, paused, declared, attached_at, needs_rebuild, missed, detached_at, generation, last_entity, reading_set, store_id, store_epoch, store_emptied, loss_accepted_at, start_accepted_at, last_store_id, max_attempts, has_fallback, drop_behind, awaited_filters, awaited_types, keeps_order, store_writer, takeover_by, diverges_at, settings)
             JOIN fanout.unpublished u ON ((u.stream = a.stream)))) b
     CROSS JOIN LATERAL ( SELECT v.entity_no,
            v.version
           FROM fanout.event v
          WHERE (v.seq = b.event_seq)
         LIMIT 1) e)
     CROSS JOIN LATERAL ( SELECT t.tenant,
            t.type,
            t.id
           FROM fanout.entity t
          WHERE (t.no = e.entity_no)
         LIMIT 1) n)
  WHERE ((COALESCE(( SELECT g.version
           FROM fanout.gate g
          WHERE ((g.attachment = b.attachment) AND (g.entity_no = e.entity_no))
          ORDER BY g.version DESC
         LIMIT 1), (0)::bigint) < e.version) AND ((b.why = 'parked'::text) OR (( SELECT true
           FROM fanout.parked_event k
          WHERE ((k.attachment = b.attachment) AND (k.entity_no = e.entity_no) AND (k.version = e.version))
         LIMIT 1) IS NULL)))
UNION ALL
 SELECT a.child,
    NULL::text AS tenant,
    NULL::text AS type,
    NULL::text AS id,
    NULL::bigint AS version,
    'rebuilding'::text AS why,
    f.began_at AS since
   FROM (( SELECT DISTINCT k.attachment,
            k.began_at
           FROM fanout.filling k) f
     JOIN fanout.attachment a ON ((a.no = f.attachment)))
UNION ALL
 SELECT a.child,
    NULL::text AS tenant,
    NULL::text AS type,
    NULL::text AS id,
    NULL::bigint AS version,
    'needs rebuild'::text AS why,
    NULL::timestamp with time zone AS since
   FROM fanout.elements(ARRAY( SELECT t.*::fanout.attachment AS t
           FROM fanout.attachment t
          WHERE (t.detached_at IS NULL))) a(no, child, stream, target, epoch, kind, delay, paused, declared, attached_at, needs_rebuild, missed, detached_at, generation, last_entity, reading_set, store_id, store_epoch, store_emptied, loss_accepted_at, start_accepted_at, last_store_id, max_attempts, has_fallback, drop_behind, awaited_filters, awaited_types, keeps_order, store_writer, takeover_by, diverges_at, settings)
  WHERE ((a.needs_rebuild OR (EXISTS ( SELECT
           FROM (fanout.stream s
             CROSS JOIN LATERAL ( SELECT (fanout.span((0)::bigint, (s.partitions)::bigint))::integer AS partition) p)
          WHERE ((s.no = a.stream) AND (( SELECT k."position"
                   FROM fanout.cursor k
                  WHERE ((k.attachment = a.no) AND (k.partition = p.partition))
                  ORDER BY k.step DESC
                 LIMIT 1) < ( SELECT l."position"
                   FROM fanout.log l
                  WHERE ((l.stream = s.no) AND (l.partition = p.partition))
                  ORDER BY l."position"
                 LIMIT 1)))))) AND (NOT (a.no IN ( SELECT r.attachment
           FROM fanout.rebuild r
          WHERE (r.state = ANY (ARRAY['EMPTYING'::text, 'FILLING'::text]))))));

CREATE TABLE fanout.document_change (
    xid bigint DEFAULT txid_current() NOT NULL,
    written_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    definition text NOT NULL COLLATE pg_catalog."C",
    dependency text NOT NULL COLLATE pg_catalog."C",
    keys text[] NOT NULL
)
WITH (autovacuum_vacuum_threshold='10000', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_cost_delay='0', autovacuum_vacuum_insert_threshold='-1', vacuum_truncate=off);

ALTER TABLE ONLY fanout.document_change REPLICA IDENTITY FULL;

CREATE VIEW fanout.document_change_definitions AS
 WITH RECURSIVE found(definition) AS (
         SELECT min(c.definition) AS min
           FROM fanout.document_change c
        UNION ALL
         SELECT ( SELECT min(c.definition) AS min
                   FROM fanout.document_change c
                  WHERE (c.definition > f_1.definition)) AS min
           FROM found f_1
          WHERE (f_1.definition IS NOT NULL)
        )
 SELECT (f.definition COLLATE "default") AS definition
   FROM found f
  WHERE (f.definition IS NOT NULL);

CREATE TABLE fanout.document_definition (
    name text NOT NULL,
    fingerprint text NOT NULL,
    changed_at timestamp with time zone,
    coverage text[],
    documents bigint DEFAULT 0 NOT NULL,
    refreshed_at timestamp with time zone,
    cancelled_deletions text[],
    unverified_deletions bigint DEFAULT 0 NOT NULL,
    id_query text,
    id_query_path text,
    id_query_author text,
    id_query_fingerprint text,
    declared text,
    catalog_state jsonb,
    migration_job bigint DEFAULT 0 NOT NULL,
    nodes jsonb DEFAULT '{}'::jsonb NOT NULL,
    trigger_access text[],
    partial_children text[]
)
WITH (fillfactor='50');

CREATE TABLE fanout.document_difference (
    definition text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    checksum integer,
    pass bigint NOT NULL,
    passes integer NOT NULL
);

CREATE TABLE fanout.document_failure (
    definition text NOT NULL,
    id_hash bytea NOT NULL,
    id text NOT NULL,
    cause text NOT NULL,
    attempts integer NOT NULL,
    failed_at timestamp with time zone NOT NULL,
    retry_at timestamp with time zone NOT NULL
);

CREATE VIEW fanout.document_failures AS
 SELECT f.definition,
    f.id,
    f.cause,
    f.attempts,
    f.failed_at,
    f.retry_at
   FROM fanout.document_failure f;

CREATE TABLE fanout.document_frontier (
    definition text NOT NULL COLLATE pg_catalog."C",
    step bigint NOT NULL,
    mark bigint NOT NULL,
    open_xids bigint[] NOT NULL,
    last_xid bigint NOT NULL,
    last_at timestamp with time zone NOT NULL,
    writer xid NOT NULL
)
WITH (autovacuum_vacuum_threshold='10000', autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_cost_delay='0', autovacuum_vacuum_insert_threshold='-1', vacuum_truncate=off);

ALTER TABLE ONLY fanout.document_frontier REPLICA IDENTITY FULL;

CREATE TABLE fanout.document_id (
    definition text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL
);

CREATE TABLE fanout.document_job (
    no bigint NOT NULL,
    definition text NOT NULL,
    reason text NOT NULL,
    keys text[],
    lookup text,
    condition text,
    force boolean DEFAULT false NOT NULL,
    state text DEFAULT 'waiting'::text NOT NULL,
    total bigint DEFAULT 0 NOT NULL,
    done bigint DEFAULT 0 NOT NULL,
    deletions bigint DEFAULT 0 NOT NULL,
    confirmed boolean DEFAULT false NOT NULL,
    error text,
    requested_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    served_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    not_before timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    condition_author text
);

ALTER TABLE fanout.document_job ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.document_job_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.document_missed (
    definition text NOT NULL
);

ALTER TABLE ONLY fanout.document_missed REPLICA IDENTITY FULL;

CREATE VIEW fanout.document_orphans AS
 SELECT d.definition,
    'document_orphaned'::text AS kind,
    'WARNING'::text AS severity,
    format('Triggers record changes for documents %1$s, but %1$s.resolver is not attached.'::text, d.definition) AS cause,
    format('Start an application that declares the documents. Only if they were removed, drop their trigger functions with CASCADE, and run: delete from "fanout".document_change where definition = %L'::text, d.definition) AS remedy
   FROM fanout.document_change_definitions d
  WHERE ((NOT (EXISTS ( SELECT
           FROM fanout.attachment a
          WHERE ((a.child = (d.definition || '.resolver'::text)) AND (a.detached_at IS NULL))))) AND ((fanout.document_unresolved(d.definition, 1)).since < (clock_timestamp() - '00:01:00'::interval)));

CREATE TABLE fanout.document_page (
    job bigint NOT NULL,
    deleting boolean NOT NULL,
    no bigint NOT NULL,
    ids text[] NOT NULL
);

CREATE TABLE fanout.document_source (
    definition text NOT NULL,
    schema_name text NOT NULL,
    table_name text NOT NULL,
    function_name text NOT NULL,
    marker text NOT NULL,
    triggers integer NOT NULL
);

CREATE TABLE fanout.document_warning (
    definition text NOT NULL,
    kind text NOT NULL,
    severity text NOT NULL,
    cause text NOT NULL,
    remedy text NOT NULL
);

CREATE VIEW fanout.document_problems AS
 SELECT s.definition,
    'document_trigger'::text AS kind,
    'ERROR'::text AS severity,
    (((('Documents '::text || s.definition) || ' can miss changes: '::text) || string_agg(format('the triggers of %I.%I are %s'::text, s.schema_name, s.table_name, f.fault), '; '::text ORDER BY s.table_name)) || '.'::text) AS cause,
    'Run the SQL from Documents.triggerSql or fanout documents trigger-sql as an appender that owns the tables, or restart with installTriggers(). Enable disabled triggers with ALTER TABLE.'::text AS remedy
   FROM (fanout.document_source s
     CROSS JOIN LATERAL fanout.document_trigger_fault(s.schema_name, s.table_name, s.function_name, s.marker, s.triggers) f(fault))
  WHERE (f.fault IS NOT NULL)
  GROUP BY s.definition
UNION ALL
 SELECT w.definition,
    w.kind,
    w.severity,
    w.cause,
    w.remedy
   FROM fanout.document_warning w
UNION ALL
 SELECT f.definition,
    'document_failed'::text AS kind,
    'ERROR'::text AS severity,
    format(
        CASE count(*)
            WHEN 1 THEN '%s document of %s cannot be loaded or appended, and keeps its previous content.'::text
            ELSE '%s documents of %s cannot be loaded or appended, and keep their previous content.'::text
        END, count(*), f.definition) AS cause,
    format('Read the causes in the view "fanout".document_failures, and correct the rows or the query. To retry at once, run: select "fanout".refresh_documents(%1$L, array(select id from "fanout".document_failures where definition = %1$L))'::text, f.definition) AS remedy
   FROM fanout.document_failure f
  GROUP BY f.definition
UNION ALL
 SELECT j.definition,
    'document_deletions'::text AS kind,
    'ERROR'::text AS severity,
    format('A refresh of documents %s would delete %s of them, and waits for confirmation.'::text, j.definition, sum(j.deletions)) AS cause,
    format('Check the query. Only if losing these documents is acceptable, run: select "fanout".confirm_document_deletions(%L)'::text, j.definition) AS remedy
   FROM fanout.document_job j
  WHERE (j.state = 'held'::text)
  GROUP BY j.definition
UNION ALL
 SELECT j.definition,
    'document_refresh'::text AS kind,
    'ERROR'::text AS severity,
    format('Refresh %s of documents %s cannot list its ids: %s'::text, min(j.no), j.definition, (array_agg(j.error ORDER BY j.no))[1]) AS cause,
    'Correct the query or the rows; the refresh is retried. To withdraw a request, call "fanout".cancel_document_refresh.'::text AS remedy
   FROM fanout.document_job j
  WHERE (j.error IS NOT NULL)
  GROUP BY j.definition
UNION ALL
 SELECT j.definition,
    'document_backlog'::text AS kind,
    'WARNING'::text AS severity,
    format('A large change has not reached all documents %s within five minutes.'::text, j.definition) AS cause,
    format('Watch its progress in the view "fanout".document_refreshes. Check that %s.refresher runs.'::text, j.definition) AS remedy
   FROM fanout.document_job j
  WHERE ((j.reason = 'change'::text) AND (j.requested_at < (clock_timestamp() - '00:05:00'::interval)))
  GROUP BY j.definition;

CREATE VIEW fanout.document_refreshes AS
 SELECT j.no AS refresh,
    j.definition,
    j.reason,
    j.state,
    j.done,
    j.total,
    j.deletions AS held_deletions,
    j.requested_at,
    j.error
   FROM fanout.document_job j;

CREATE TABLE fanout.document_sweep (
    definition text NOT NULL,
    fingerprint text NOT NULL,
    pass bigint DEFAULT 0 NOT NULL,
    in_query boolean DEFAULT false NOT NULL,
    after_id text,
    suspects text[] DEFAULT '{}'::text[] NOT NULL,
    suspects_key uuid,
    swept_at timestamp with time zone,
    repairs bigint DEFAULT 0 NOT NULL,
    drift_at timestamp with time zone,
    drift_pass bigint,
    drift_id text,
    unstable_pass bigint,
    unstable_id text,
    error text
)
WITH (fillfactor='50');

CREATE TABLE fanout.failure (
    attachment integer NOT NULL,
    partition integer NOT NULL,
    failed_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    cause text NOT NULL,
    described_at timestamp with time zone,
    kind text,
    entity_no bigint,
    event_type text,
    version bigint,
    retry_at timestamp with time zone,
    suspect boolean,
    held_at timestamp with time zone,
    grace_until timestamp with time zone
)
WITH (fillfactor='50');

CREATE TABLE fanout.rate_limit (
    child text NOT NULL,
    scope text NOT NULL,
    tenant text NOT NULL,
    instance text NOT NULL,
    source text NOT NULL,
    events integer NOT NULL,
    seconds integer NOT NULL,
    stamp integer DEFAULT (1 + ((random() * (2000000000)::double precision))::integer) NOT NULL,
    CONSTRAINT rate_limit_events_check CHECK (((events >= 1) AND (events <= 1000000000))),
    CONSTRAINT rate_limit_scope_check CHECK ((scope = ANY (ARRAY['CHILD'::text, 'REBUILD'::text, 'INSTANCE'::text]))),
    CONSTRAINT rate_limit_seconds_check CHECK (((seconds >= 1) AND (seconds <= 86400))),
    CONSTRAINT rate_limit_source_check CHECK ((source = ANY (ARRAY['DECLARED'::text, 'OPERATOR'::text])))
);

CREATE TABLE fanout.rate_schedule (
    child text NOT NULL,
    scope text NOT NULL,
    tenant text NOT NULL,
    instance text NOT NULL,
    reserved_at timestamp with time zone NOT NULL,
    starts_in double precision NOT NULL,
    length double precision NOT NULL,
    per_second double precision NOT NULL,
    throttled_until timestamp with time zone NOT NULL
)
WITH (fillfactor='50');

CREATE VIEW fanout.rate_limits AS
 SELECT l.child,
    l.scope,
    NULLIF(l.tenant, ''::text) AS tenant,
    NULLIF(l.instance, ''::text) AS instance,
    l.rates[1] AS rate,
    l.per_second[1] AS per_second,
        CASE
            WHEN l.is_declared THEN l.rates[cardinality(l.rates)]
            ELSE NULL::text
        END AS declared,
    l.overridden,
    (((l.scope <> 'CHILD'::text) OR (NOT a.paused)) AND (EXISTS ( SELECT
           FROM fanout.rate_schedule s
          WHERE ((s.child = l.child) AND (s.scope = l.scope) AND (s.throttled_until > clock_timestamp()) AND (s.tenant = l.tenant) AND (s.instance = l.instance))
        UNION ALL
         SELECT
           FROM fanout.rate_schedule s
          WHERE ((l.scope = 'INSTANCE'::text) AND (l.instance = ''::text) AND (s.child = l.child) AND (s.scope = l.scope) AND (s.throttled_until > clock_timestamp()) AND (NOT (EXISTS ( SELECT
                   FROM fanout.rate_limit o
                  WHERE ((o.child = s.child) AND (o.scope = s.scope) AND (o.tenant = s.tenant) AND (o.instance = s.instance))))))))) AS throttled
   FROM (( SELECT r.child,
            r.scope,
            r.tenant,
            r.instance,
            array_agg((((r.events || '/'::text) ||
                CASE u.units
                    WHEN 1 THEN ''::text
                    ELSE (u.units)::text
                END) || u.unit) ORDER BY r.source DESC) AS rates,
            array_agg(((r.events)::double precision / (r.seconds)::double precision) ORDER BY r.source DESC) AS per_second,
            bool_or((r.source = 'DECLARED'::text)) AS is_declared,
            bool_or((r.source = 'OPERATOR'::text)) AS overridden
           FROM (fanout.rate_limit r
             CROSS JOIN LATERAL ( SELECT v.unit,
                    (r.seconds / v.seconds) AS units
                   FROM ( VALUES ('d'::text,86400), ('h'::text,3600), ('min'::text,60), ('s'::text,1)) v(unit, seconds)
                  WHERE ((r.seconds % v.seconds) = 0)
                  ORDER BY v.seconds DESC
                 LIMIT 1) u)
          GROUP BY r.child, r.scope, r.tenant, r.instance) l
     JOIN fanout.attachment a ON (((a.child = l.child) AND (a.detached_at IS NULL))));

CREATE VIEW fanout.lag AS
 SELECT r.resource,
    r.behind,
    r.late,
    r.silence,
    r.parked,
    r.lost,
    n.name AS owner,
    f.failed_at,
    f.cause AS last_error,
    r.unfilled,
    r.needs_rebuild,
    t.rate AS rate_limit,
    COALESCE((t.throttled AND (r.behind > 0)), false) AS throttled
   FROM ((((( SELECT ('lane/'::text || b.lane) AS resource,
            b.waiting AS behind,
            COALESCE(b.age, '00:00:00'::interval) AS late,
            b.silence,
            NULL::bigint AS parked,
            NULL::bigint AS lost,
            NULL::integer AS attachment,
            NULL::integer AS partition,
            NULL::bigint AS unfilled,
            NULL::boolean AS needs_rebuild,
            NULL::text AS child
           FROM fanout.backlog b
        UNION ALL
         SELECT ((('child/'::text || p.child) || '/'::text) || p.partition),
            (((p.due - p."position") + p.unfilled) + p.unresolved),
            COALESCE(p.age, '00:00:00'::interval) AS "coalesce",
            NULL::interval,
                CASE
                    WHEN ( SELECT (s.sealed_sets = '{}'::integer[])
                       FROM fanout.stream s
                      WHERE (s.no = p.stream)) THEN (p.parked + p.parked_of_history)
                    ELSE ( SELECT count(*) AS count
                       FROM ( SELECT
                               FROM fanout.parked_event k_1
                              WHERE ((k_1.attachment = p.attachment) AND (k_1.partition = p.partition) AND ((k_1.entity_no >= ( SELECT 0)) AND (k_1.entity_no <= ( SELECT '9223372036854775807'::bigint))))
                              ORDER BY k_1.entity_no, k_1.version
                             LIMIT ( SELECT 10000)) k)
                END AS count,
            p.lost,
            p.attachment,
            p.partition,
            p.unfilled,
            p.needs_rebuild,
            p.child
           FROM fanout.progress p) r
     LEFT JOIN fanout.lease l ON ((l.resource = r.resource)))
     LEFT JOIN fanout.node n ON ((n.id = l.node)))
     LEFT JOIN fanout.failure f ON (((f.attachment = r.attachment) AND (f.partition = r.partition))))
     LEFT JOIN LATERAL ( SELECT k.rate,
            k.throttled
           FROM fanout.rate_limits k
          WHERE ((k.child = split_part(r.child, '@'::text, 1)) AND ((k.scope = 'CHILD'::text) OR ((k.scope = 'REBUILD'::text) AND ((r.unfilled > 0) OR (k.child <> r.child)))))
          ORDER BY k.scope DESC
         LIMIT 1) t ON (true));

CREATE VIEW fanout.document_status AS
 WITH unresolved AS MATERIALIZED (
         SELECT d_1.name AS definition,
            sum(g.behind) AS changes,
            max(g.late) AS late
           FROM (( SELECT h.resource,
                    h.behind,
                    h.late
                   FROM fanout.lag h
                  WHERE ((h.resource ~~ 'child/%.resolver/%'::text) OR (h.resource ~~ 'child/%.from.%'::text))
                 OFFSET 0) g
             JOIN fanout.document_definition d_1 ON (((g.resource ^@ (('child/'::text || d_1.name) || '.resolver/'::text)) OR (g.resource ^@ (('child/'::text || d_1.name) || '.from.'::text)))))
          GROUP BY d_1.name
        ), jobs AS MATERIALIZED (
         SELECT k.definition,
            count(*) AS refreshes,
            sum(k.done) AS done,
            sum(k.total) AS total,
            sum(k.deletions) FILTER (WHERE (k.state = 'held'::text)) AS held_deletions,
            min(k.requested_at) FILTER (WHERE (k.reason = 'change'::text)) AS oldest_change
           FROM fanout.document_job k
          GROUP BY k.definition
        ), failures AS MATERIALIZED (
         SELECT f_1.definition,
            count(*) AS failing
           FROM fanout.document_failure f_1
          GROUP BY f_1.definition
        )
 SELECT d.name AS definition,
    d.documents,
    (COALESCE(l.changes, (0)::numeric))::bigint AS changes,
    GREATEST(COALESCE(l.late, '00:00:00'::interval), (clock_timestamp() - j.oldest_change)) AS late,
    (d.refreshed_at IS NOT NULL) AS backfilled,
    d.refreshed_at,
    COALESCE(j.refreshes, (0)::bigint) AS refreshes,
    (COALESCE(j.done, (0)::numeric))::bigint AS refresh_done,
    (COALESCE(j.total, (0)::numeric))::bigint AS refresh_total,
    (COALESCE(j.held_deletions, (0)::numeric))::bigint AS held_deletions,
    COALESCE(f.failing, (0)::bigint) AS failing,
    w.swept_at,
    (clock_timestamp() - w.swept_at) AS sweep_age,
    COALESCE(w.repairs, (0)::bigint) AS sweep_repairs
   FROM ((((fanout.document_definition d
     LEFT JOIN unresolved l ON ((l.definition = d.name)))
     LEFT JOIN jobs j ON ((j.definition = d.name)))
     LEFT JOIN failures f ON ((f.definition = d.name)))
     LEFT JOIN fanout.document_sweep w ON ((w.definition = d.name)));

CREATE TABLE fanout.document_watch (
    definition text NOT NULL,
    no integer NOT NULL,
    fingerprint text NOT NULL,
    table_name text NOT NULL,
    key_columns text[] NOT NULL,
    columns text[] NOT NULL,
    lookup text,
    derived boolean NOT NULL,
    missing_indexes text[] NOT NULL
);

CREATE VIEW fanout.document_watches AS
 SELECT w.definition,
    w.table_name,
    w.key_columns,
    w.columns,
    w.lookup,
    w.derived,
    w.missing_indexes
   FROM (fanout.document_watch w
     JOIN fanout.document_definition d ON (((d.name = w.definition) AND (d.fingerprint = w.fingerprint))));

ALTER TABLE fanout.entity ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.entity_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.erased_type (
    entity_type text NOT NULL,
    event_type text NOT NULL
);

CREATE TABLE fanout.erasure (
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    erased_at timestamp with time zone NOT NULL,
    tenant text NOT NULL,
    nodes_checked boolean DEFAULT false NOT NULL,
    types_recorded boolean DEFAULT false NOT NULL
);

CREATE TABLE fanout.erasure_counter (
    singleton boolean DEFAULT true NOT NULL,
    transactions bigint NOT NULL,
    erased_at timestamp with time zone NOT NULL,
    cleared_at timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    CONSTRAINT erasure_counter_singleton_check CHECK (singleton)
);

CREATE TABLE fanout.event_discard (
    attachment integer NOT NULL,
    epoch text NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    partition integer NOT NULL,
    accepted boolean DEFAULT false NOT NULL
);

CREATE TABLE fanout.event_outcome (
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    instance bigint DEFAULT 0 NOT NULL,
    decided_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    attachment integer DEFAULT 0 NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    outcome text NOT NULL,
    cause text,
    CONSTRAINT event_outcome_outcome_check CHECK ((outcome = ANY (ARRAY['FELL_BACK'::text, 'DISCARDED'::text])))
);

ALTER TABLE fanout.event ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.event_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.expired_entity (
    no bigint NOT NULL
);

CREATE TABLE fanout.expired_type (
    entity_type text NOT NULL,
    stream integer NOT NULL,
    last_entity bigint NOT NULL
);

CREATE TABLE fanout.flyway_schema_history (
    installed_rank integer NOT NULL,
    version character varying(50),
    description character varying(200) NOT NULL,
    type character varying(20) NOT NULL,
    script character varying(1000) NOT NULL,
    checksum integer,
    installed_by character varying(100) NOT NULL,
    installed_on timestamp without time zone DEFAULT now() NOT NULL,
    execution_time integer NOT NULL,
    success boolean NOT NULL
);

ALTER TABLE fanout.frontier ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.frontier_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.history_horizon (
    incarnation integer NOT NULL,
    seq bigint NOT NULL,
    next_seq bigint NOT NULL,
    next_xid bigint NOT NULL
);

CREATE TABLE fanout.history_scan (
    route integer[] NOT NULL,
    latest integer[] DEFAULT '{}'::integer[] NOT NULL,
    seq bigint NOT NULL
);

CREATE TABLE fanout.ignored_append (
    rebuild integer NOT NULL,
    backend integer NOT NULL,
    appends bigint NOT NULL
);

CREATE TABLE fanout.incarnation (
    no integer NOT NULL,
    system bigint NOT NULL,
    timeline integer NOT NULL,
    began_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    cause text NOT NULL,
    database_oid oid DEFAULT (fanout.origin()).database_oid NOT NULL,
    database_name text DEFAULT (fanout.origin()).database_name NOT NULL,
    table_oid oid DEFAULT (fanout.origin()).table_oid NOT NULL,
    written_by bigint DEFAULT (((pg_current_xact_id())::text)::bigint % '4294967296'::bigint) NOT NULL,
    adopted_at timestamp with time zone
);

CREATE TABLE fanout.kept_event (
    seq bigint NOT NULL,
    since timestamp with time zone NOT NULL,
    retry_at timestamp with time zone NOT NULL,
    route integer[] NOT NULL
);

CREATE TABLE fanout.log_chunk (
    stream integer NOT NULL,
    partition integer NOT NULL,
    chunk bigint NOT NULL,
    first_seq bigint NOT NULL,
    route integer[] NOT NULL
);

ALTER TABLE fanout.node ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.node_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE SEQUENCE fanout.outbox_lane_0
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE fanout.outbox_lane_1
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE fanout.outbox_lane_2
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE fanout.outbox_lane_3
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE fanout.outbox_lane_4
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE fanout.outbox_lane_5
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE fanout.outbox_lane_6
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE SEQUENCE fanout.outbox_lane_7
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE fanout.parked_entity (
    attachment integer NOT NULL,
    entity_no bigint NOT NULL,
    partition integer NOT NULL,
    attempts integer NOT NULL,
    asks integer NOT NULL,
    version bigint NOT NULL,
    parked_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    last_tried_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    asked_at timestamp with time zone,
    wish_up_to bigint,
    wish text,
    cause text NOT NULL,
    cause_key bigint GENERATED ALWAYS AS (hashtextextended("left"(regexp_replace((split_part("left"(cause, 1000), chr(10), 1) COLLATE "C"), '[A-Za-z_-]*[0-9][0-9A-Za-z_-]*'::text, '0'::text, 'g'::text), 300), (0)::bigint)) STORED NOT NULL,
    scheduled_retries integer DEFAULT 0 NOT NULL,
    retryable_attempt integer,
    automatic_attempt integer,
    other_failures integer DEFAULT 0 NOT NULL,
    event_version bigint,
    event_attempts integer DEFAULT 0 NOT NULL,
    summary text,
    rejected_by text,
    undecided_version bigint,
    undecided_since timestamp with time zone,
    fallback_attempts integer,
    code_key bigint
);

CREATE TABLE fanout.predecessor (
    attachment integer NOT NULL,
    partition integer NOT NULL,
    before integer NOT NULL,
    until bigint NOT NULL
);

CREATE TABLE fanout.problem (
    kind text NOT NULL,
    subject text NOT NULL,
    severity text NOT NULL,
    cause text NOT NULL,
    remedy text NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    child text,
    details jsonb,
    CONSTRAINT problem_severity_check CHECK ((severity = ANY (ARRAY['WARNING'::text, 'ERROR'::text])))
);

CREATE TABLE fanout.pruned (
    stream integer NOT NULL,
    before timestamp with time zone NOT NULL
);

CREATE TABLE fanout.pruned_type (
    stream integer NOT NULL,
    entity_type text NOT NULL,
    event_type text NOT NULL
);

CREATE TABLE fanout.queue (
    no integer NOT NULL,
    name text NOT NULL
);

CREATE TABLE fanout.queue_behind (
    instance bigint NOT NULL,
    "position" bigint NOT NULL,
    attachment integer NOT NULL,
    partition integer NOT NULL,
    change bigint NOT NULL,
    attempts integer NOT NULL,
    since timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    state text NOT NULL,
    cause text,
    CONSTRAINT queue_behind_state_check CHECK ((state = ANY (ARRAY['CATCHING_UP'::text, 'SATURATED'::text, 'FAILING'::text])))
)
WITH (fillfactor='50');

CREATE TABLE fanout.queue_block (
    instance bigint NOT NULL,
    entity_no bigint NOT NULL,
    tried_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    queue integer NOT NULL,
    partition integer NOT NULL,
    attempts integer NOT NULL,
    parked boolean NOT NULL,
    tenant text NOT NULL,
    cause text NOT NULL,
    scheduled_retries integer DEFAULT 0 NOT NULL,
    automatic boolean DEFAULT false NOT NULL
);

CREATE SEQUENCE fanout.queue_change
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;

CREATE TABLE fanout.queue_delivered (
    instance bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    "position" bigint NOT NULL,
    stream integer NOT NULL,
    partition integer NOT NULL,
    tenant text NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off);

CREATE TABLE fanout.queue_flight (
    instance bigint NOT NULL,
    step bigint NOT NULL,
    floor bigint NOT NULL,
    items bigint[] NOT NULL,
    until timestamp with time zone[] NOT NULL,
    holders bigint[]
)
WITH (autovacuum_vacuum_threshold='1000', autovacuum_vacuum_scale_factor='0', vacuum_truncate=off);

CREATE TABLE fanout.queue_instance (
    no bigint NOT NULL,
    change bigint NOT NULL,
    lost bigint DEFAULT 0 NOT NULL,
    discarded bigint DEFAULT 0 NOT NULL,
    registered_at timestamp with time zone DEFAULT 
CASE
    WHEN fanout.may_draw('queue_instance'::text, to_regclass('"fanout".queue_instance_no_seq'::text)) THEN clock_timestamp()
    ELSE NULL::timestamp with time zone
END NOT NULL,
    removed_at timestamp with time zone,
    queue integer NOT NULL,
    in_flight integer NOT NULL,
    depth_limit integer NOT NULL,
    late boolean NOT NULL,
    policy text NOT NULL,
    tenant text NOT NULL,
    id text NOT NULL,
    filter jsonb NOT NULL,
    function text,
    config jsonb,
    paused boolean DEFAULT false NOT NULL,
    failing_since timestamp with time zone,
    declared_filters text[] DEFAULT '{}'::text[] NOT NULL,
    awaited_filters text[] DEFAULT '{}'::text[] NOT NULL,
    all_tenants boolean DEFAULT false NOT NULL,
    CONSTRAINT queue_instance_policy_check CHECK ((policy = ANY (ARRAY['FIFO'::text, 'LIFO'::text, 'RANDOM'::text])))
);

ALTER TABLE fanout.queue_instance ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.queue_instance_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE fanout.queue_item ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.queue_item_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE fanout.queue ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.queue_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.queue_receipt (
    instance bigint NOT NULL,
    entity_no bigint NOT NULL,
    tenant text NOT NULL
);

CREATE TABLE fanout.queue_receipt_gap (
    queue integer NOT NULL,
    last_instance bigint NOT NULL,
    last_entity bigint NOT NULL,
    expired_until timestamp with time zone NOT NULL
);

CREATE TABLE fanout.queue_undecided (
    instance bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    "position" bigint NOT NULL,
    tenant_seq bigint
);

ALTER TABLE fanout.rebuild ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.rebuild_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.rebuild_request (
    id uuid NOT NULL,
    child text NOT NULL,
    options text[] NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    answered boolean DEFAULT false NOT NULL,
    refusal text,
    in_place boolean DEFAULT false NOT NULL
);

CREATE TABLE fanout.rollup_member (
    replaced bigint NOT NULL,
    version bigint NOT NULL,
    rollup text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    type text NOT NULL COLLATE pg_catalog."C",
    id text NOT NULL COLLATE pg_catalog."C",
    group_id text COLLATE pg_catalog."C",
    amount numeric
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off);

CREATE TABLE fanout.rollup_part (
    no bigint NOT NULL,
    entities bigint NOT NULL,
    rollup text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    group_id text NOT NULL COLLATE pg_catalog."C",
    amount numeric NOT NULL
)
WITH (autovacuum_vacuum_threshold='1000', autovacuum_vacuum_scale_factor='0', vacuum_truncate=off);

ALTER TABLE fanout.rollup_part ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.rollup_part_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE VIEW fanout.rollup_total AS
 SELECT p.rollup,
    p.tenant,
    p.group_id,
    (sum(p.entities))::bigint AS entities,
    sum(p.amount) AS amount,
    ( SELECT min(m.amount) AS min
           FROM fanout.rollup_member m
          WHERE ((m.rollup = p.rollup) AND (m.tenant = p.tenant) AND (m.group_id = p.group_id))) AS lowest,
    ( SELECT max(m.amount) AS max
           FROM fanout.rollup_member m
          WHERE ((m.rollup = p.rollup) AND (m.tenant = p.tenant) AND (m.group_id = p.group_id))) AS highest
   FROM fanout.rollup_part p
  GROUP BY p.rollup, p.tenant, p.group_id
 HAVING ((sum(p.entities) >= (1)::numeric) AND (sum(p.entities) <= (( SELECT '9223372036854775807'::bigint))::numeric));

CREATE SEQUENCE fanout.sequence_check
    START WITH 1
    INCREMENT BY 1
    MINVALUE -1
    NO MAXVALUE
    CACHE 1;

CREATE TABLE fanout.size_sample (
    name text NOT NULL,
    sampled_at timestamp with time zone NOT NULL,
    bytes bigint NOT NULL
);

ALTER TABLE fanout.stream ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.stream_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.tenant_log (
    stream integer NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    tenant_seq bigint NOT NULL,
    told_at timestamp with time zone NOT NULL,
    tenant text NOT NULL
);

CREATE VIEW fanout.tenant_work AS
 SELECT t.tenant,
    w.child,
    'event'::text AS work,
    count(*) AS waiting,
    min(w.committed_at) AS since
   FROM ((( SELECT a.child,
            l.event_seq,
            l.committed_at
           FROM ((((fanout.elements(ARRAY( SELECT t_1.*::fanout.attachment AS t
                   FROM fanout.attachment t_1
                  WHERE ((t_1.detached_at IS NULL) AND (NOT t_1.paused)))) a(no, child, stream, target, epoch, kind, delay, paused, declared, attached_at, needs_rebuild, missed, detached_at, generation, last_entity)
             JOIN fanout.stream s ON ((s.no = a.stream)))
             CROSS JOIN LATERAL ( SELECT (fanout.span((0)::bigint, (s.partitions)::bigint))::integer AS partition) p)
             LEFT JOIN LATERAL ( SELECT c."position"
                   FROM fanout.cursor c
                  WHERE ((c.attachment = a.no) AND (c.partition = p.partition))
                  ORDER BY c.step DESC
                 LIMIT 1) h ON (true))
             CROSS JOIN LATERAL ( SELECT g.event_seq,
                    g.committed_at
                   FROM fanout.log g
                  WHERE ((g.stream = a.stream) AND (g.partition = p.partition) AND ((g."position" >= COALESCE(h."position", (0)::bigint)) AND (g."position" <= ( SELECT '9223372036854775807'::bigint))) AND ((a.delay = '00:00:00'::interval) OR (g.committed_at <= (statement_timestamp() - a.delay))))
                  ORDER BY g."position"
                 LIMIT ( SELECT '9223372036854775807'::bigint)) l)
        UNION ALL
         SELECT a.child,
            u.event_seq,
            u.written_at
           FROM (fanout.elements(ARRAY( SELECT t_1.*::fanout.attachment AS t
                   FROM fanout.attachment t_1
                  WHERE ((t_1.detached_at IS NULL) AND (NOT t_1.paused)))) a(no, child, stream, target, epoch, kind, delay, paused, declared, attached_at, needs_rebuild, missed, detached_at, generation, last_entity)
             JOIN fanout.unpublished u ON ((u.stream = a.stream)))) w
     CROSS JOIN LATERAL ( SELECT v.entity_no
           FROM fanout.event v
          WHERE (v.seq = w.event_seq)
         LIMIT 1) e)
     CROSS JOIN LATERAL ( SELECT n.tenant
           FROM fanout.entity n
          WHERE (n.no = e.entity_no)
         LIMIT 1) t)
  GROUP BY t.tenant, w.child
UNION ALL
 SELECT i.tenant,
    q.name AS child,
    'item'::text AS work,
    count(*) AS waiting,
    min(w.enqueued_at) AS since
   FROM (((fanout.elements(ARRAY( SELECT k.no
           FROM fanout.queue_instance k
          WHERE (k.removed_at IS NULL))) n(no)
     CROSS JOIN LATERAL ( SELECT k.no,
            k.tenant,
            k.queue
           FROM fanout.queue_instance k
          WHERE (k.no = n.no)
         LIMIT 1) i)
     JOIN fanout.queue q ON ((q.no = i.queue)))
     CROSS JOIN LATERAL (( SELECT l.enqueued_at
           FROM fanout.queue_item l
          WHERE ((l.instance = i.no) AND ((l.no >= COALESCE(( SELECT f.floor
                   FROM fanout.queue_flight f
                  WHERE (f.instance = i.no)
                  ORDER BY f.step DESC
                 LIMIT 1), (0)::bigint)) AND (l.no <= ( SELECT '9223372036854775807'::bigint))))
          ORDER BY l.no
         LIMIT ( SELECT '9223372036854775807'::bigint))
        UNION ALL
        ( SELECT h.enqueued_at
           FROM fanout.queue_held h
          WHERE ((h.instance = i.no) AND (h.state <> 'DEAD'::text) AND ((h.no >= ( SELECT 0)) AND (h.no <= ( SELECT '9223372036854775807'::bigint))))
          ORDER BY h.no
         LIMIT ( SELECT '9223372036854775807'::bigint))) w)
  GROUP BY i.tenant, q.name;

CREATE TABLE fanout.timer (
    due_at timestamp with time zone NOT NULL,
    fire_at timestamp with time zone NOT NULL,
    entity_version bigint NOT NULL,
    size bigint NOT NULL,
    attempts integer DEFAULT 0 NOT NULL,
    deletes boolean NOT NULL,
    history_only boolean NOT NULL,
    tenant text NOT NULL,
    key text NOT NULL,
    entity_type text NOT NULL,
    entity_id text NOT NULL,
    idempotency_key text,
    cause text,
    streams text[] NOT NULL,
    event_ids text[] NOT NULL,
    event_types text[] NOT NULL,
    payloads text[] NOT NULL,
    headers text[] NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0.02', autovacuum_vacuum_cost_delay='0', vacuum_truncate=off);

CREATE TABLE fanout.timer_caller (
    child text NOT NULL,
    backend integer DEFAULT pg_backend_pid() NOT NULL,
    recorded_at timestamp with time zone DEFAULT now() NOT NULL
);

CREATE VIEW fanout.timers AS
 SELECT t.tenant,
    t.key,
    t.entity_type,
    t.entity_id,
    t.due_at,
    t.fire_at AS next_attempt_at,
    t.attempts,
    t.cause
   FROM fanout.timer t;

CREATE TABLE fanout.withdrawal (
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    reader bigint NOT NULL,
    reader_kind text NOT NULL,
    CONSTRAINT withdrawal_reader_kind_check CHECK ((reader_kind = ANY (ARRAY['child'::text, 'stream'::text, 'instance'::text])))
);

CREATE TABLE public.delivery (
    no bigint NOT NULL,
    handler text,
    id text,
    number integer
);

ALTER TABLE public.delivery ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.delivery_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

INSERT INTO fanout.attachment OVERRIDING SYSTEM VALUE VALUES
	(1, 'cakes', 2, NULL, '5a5d5b65f2e0b578', 'QUEUE', '00:00:00', false, '{"new": true, "fromBeginning": false}', '2027-01-10 02:46:37.190786+00', false, false, NULL, 0, 0, 0, NULL, NULL, false, NULL, NULL, NULL, 0, false, false, '{}', '{}', false, 'schema fanout of database fanout_test_61dec8622d1e454cb40e063b6d48c81c in cluster 7729003839676082416 #16384/16391', NULL, NULL, '{"filter": "", "origin": "bean ''bakeryApplication.Jobs'' (dev.fanout.spring.boot.upgrade.BakeryApplication$Jobs)", "retryOn": "", "fallback": "false", "noRetryOn": "java.lang.IllegalStateException", "dropBehind": "false", "concurrency": "8", "maxAttempts": "", "filterFunction": "", "backOffByInstance": "false", "retryScheduleMillis": "", "properties/default: cake.ordered/1/id, number": "1"}'),
	(3, 'ledger', 5, NULL, 'a14dafb5ff207672', 'TRANSACTIONAL', '00:00:00', false, '{"new": true, "filter": "{\"type\": [\"account.opened\", \"invoice.issued\"]}", "fromBeginning": false}', '2027-01-10 02:46:37.295892+00', false, false, NULL, 0, 0, 0, NULL, NULL, false, NULL, NULL, NULL, 0, false, false, '{}', '{}', false, 'schema fanout of database fanout_test_61dec8622d1e454cb40e063b6d48c81c in cluster 7729003839676082416 #16384/16391', NULL, NULL, '{"joins": "inferred", "filter": "type in (account.opened, invoice.issued)", "origin": "bean ''bakeryApplication.Ledger'' (dev.fanout.spring.boot.upgrade.BakeryApplication$Ledger)", "retryOn": "", "fallback": "false", "noRetryOn": "", "dropBehind": "false", "latestOnly": "false", "concurrency": "1", "maxAttempts": "", "strictOrder": "false", "timeoutMillis": "60000", "filterFunction": "", "retryScheduleMillis": "", "transactionPerEvent": "false", "properties/account.opened/1/id, number, shop": "1", "properties/invoice.issued/1/id, number, shop": "2"}'),
	(4, 'loaves', 6, NULL, 'abd5ee21719eac83', 'QUEUE', '00:00:00', false, '{"new": true, "fromBeginning": false}', '2027-01-10 02:46:37.306785+00', false, false, NULL, 0, 0, 0, NULL, NULL, false, NULL, NULL, NULL, 0, false, false, '{}', '{}', false, 'schema fanout of database fanout_test_61dec8622d1e454cb40e063b6d48c81c in cluster 7729003839676082416 #16384/16391', NULL, NULL, '{"filter": "", "origin": "bean ''bakeryApplication.Jobs'' (dev.fanout.spring.boot.upgrade.BakeryApplication$Jobs)", "retryOn": "", "fallback": "false", "noRetryOn": "", "dropBehind": "false", "concurrency": "1", "maxAttempts": "", "filterFunction": "", "backOffByInstance": "false", "retryScheduleMillis": "", "properties/default: loaf.ordered/1/id, number": "1"}'),
	(2, 'fanout-schedules', 3, NULL, 'e512682f0d57a43c', 'QUEUE', '00:00:00', false, '{"new": true, "fromBeginning": false}', '2027-01-10 02:46:37.276937+00', false, false, NULL, 0, 0, 0, NULL, NULL, false, NULL, NULL, NULL, 0, false, false, '{}', '{}', false, 'schema fanout of database fanout_test_61dec8622d1e454cb40e063b6d48c81c in cluster 7729003839676082416 #16384/16391', NULL, NULL, '{"filter": "", "origin": "", "retryOn": "", "fallback": "false", "noRetryOn": "", "dropBehind": "false", "concurrency": "2", "maxAttempts": "", "filterFunction": "", "backOffByInstance": "false", "retryScheduleMillis": ""}');

INSERT INTO fanout.child_filter VALUES
	('cakes', 1, 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'),
	('fanout-schedules', 2, 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855'),
	('ledger', 3, '53167e561501220462530d0cfd10d21421c5a96acdd81e6b9ae495110e29a510'),
	('loaves', 4, 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855');

INSERT INTO fanout.cursor VALUES
	(2, 0, 2, 3, 0, 3, 0, 0, 0, 0, 0, 0, '2027-01-10 02:46:56.293995+00'),
	(3, 0, 4, 2, 0, 2, 0, 0, 0, 0, 0, 0, '2027-01-10 02:47:03.506944+00'),
	(1, 0, 2, 3, 0, 3, 0, 0, 0, 0, 0, 0, '2027-01-10 02:47:04.267445+00'),
	(4, 0, 1, 200, 0, 200, 0, 0, 0, 0, 0, 0, '2027-01-10 02:47:10.788413+00');

INSERT INTO fanout.entity OVERRIDING SYSTEM VALUE VALUES
	(1, 1, NULL, false, 'north', 'account', 'ann', NULL),
	(3, 1, NULL, false, 'default', 'cake', 'birthday', NULL),
	(4, 1, NULL, false, 'default', 'fanout-schedule', 'newsletter', NULL),
	(5, 2, NULL, false, 'default', 'fanout-schedule', 'stocktake', NULL),
	(6, 1, NULL, false, 'north', 'account', 'bad', NULL),
	(2, 2, NULL, false, 'north', 'invoice', 'north-bill', NULL),
	(8, 1, NULL, false, 'south', 'account', 'bob', NULL),
	(9, 1, NULL, false, 'south', 'invoice', 'south-bill', NULL),
	(10, 1, NULL, false, 'default', 'cake', 'bad', NULL),
	(11, 1, NULL, false, 'default', 'cake', 'wedding', NULL),
	(12, 1, NULL, false, 'default', 'loaf', 'loaf-1', NULL),
	(13, 1, NULL, false, 'default', 'loaf', 'loaf-2', NULL),
	(14, 1, NULL, false, 'default', 'loaf', 'loaf-3', NULL),
	(15, 1, NULL, false, 'default', 'loaf', 'loaf-4', NULL),
	(16, 1, NULL, false, 'default', 'loaf', 'loaf-5', NULL),
	(17, 1, NULL, false, 'default', 'loaf', 'loaf-6', NULL),
	(18, 1, NULL, false, 'default', 'loaf', 'loaf-7', NULL),
	(19, 1, NULL, false, 'default', 'loaf', 'loaf-8', NULL),
	(20, 1, NULL, false, 'default', 'loaf', 'loaf-9', NULL),
	(21, 1, NULL, false, 'default', 'loaf', 'loaf-10', NULL),
	(22, 1, NULL, false, 'default', 'loaf', 'loaf-11', NULL),
	(23, 1, NULL, false, 'default', 'loaf', 'loaf-12', NULL),
	(24, 1, NULL, false, 'default', 'loaf', 'loaf-13', NULL),
	(25, 1, NULL, false, 'default', 'loaf', 'loaf-14', NULL),
	(26, 1, NULL, false, 'default', 'loaf', 'loaf-15', NULL),
	(27, 1, NULL, false, 'default', 'loaf', 'loaf-16', NULL),
	(28, 1, NULL, false, 'default', 'loaf', 'loaf-17', NULL),
	(29, 1, NULL, false, 'default', 'loaf', 'loaf-18', NULL),
	(30, 1, NULL, false, 'default', 'loaf', 'loaf-19', NULL),
	(31, 1, NULL, false, 'default', 'loaf', 'loaf-20', NULL),
	(32, 1, NULL, false, 'default', 'loaf', 'loaf-21', NULL),
	(33, 1, NULL, false, 'default', 'loaf', 'loaf-22', NULL),
	(34, 1, NULL, false, 'default', 'loaf', 'loaf-23', NULL),
	(35, 1, NULL, false, 'default', 'loaf', 'loaf-24', NULL),
	(36, 1, NULL, false, 'default', 'loaf', 'loaf-25', NULL),
	(37, 1, NULL, false, 'default', 'loaf', 'loaf-26', NULL),
	(38, 1, NULL, false, 'default', 'loaf', 'loaf-27', NULL),
	(39, 1, NULL, false, 'default', 'loaf', 'loaf-28', NULL),
	(40, 1, NULL, false, 'default', 'loaf', 'loaf-29', NULL),
	(41, 1, NULL, false, 'default', 'loaf', 'loaf-30', NULL),
	(42, 1, NULL, false, 'default', 'loaf', 'loaf-31', NULL),
	(43, 1, NULL, false, 'default', 'loaf', 'loaf-32', NULL),
	(44, 1, NULL, false, 'default', 'loaf', 'loaf-33', NULL),
	(45, 1, NULL, false, 'default', 'loaf', 'loaf-34', NULL),
	(46, 1, NULL, false, 'default', 'loaf', 'loaf-35', NULL),
	(47, 1, NULL, false, 'default', 'loaf', 'loaf-36', NULL),
	(48, 1, NULL, false, 'default', 'loaf', 'loaf-37', NULL),
	(49, 1, NULL, false, 'default', 'loaf', 'loaf-38', NULL),
	(50, 1, NULL, false, 'default', 'loaf', 'loaf-39', NULL),
	(51, 1, NULL, false, 'default', 'loaf', 'loaf-40', NULL),
	(52, 1, NULL, false, 'default', 'loaf', 'loaf-41', NULL),
	(53, 1, NULL, false, 'default', 'loaf', 'loaf-42', NULL),
	(54, 1, NULL, false, 'default', 'loaf', 'loaf-43', NULL),
	(55, 1, NULL, false, 'default', 'loaf', 'loaf-44', NULL),
	(56, 1, NULL, false, 'default', 'loaf', 'loaf-45', NULL),
	(57, 1, NULL, false, 'default', 'loaf', 'loaf-46', NULL),
	(58, 1, NULL, false, 'default', 'loaf', 'loaf-47', NULL),
	(59, 1, NULL, false, 'default', 'loaf', 'loaf-48', NULL),
	(60, 1, NULL, false, 'default', 'loaf', 'loaf-49', NULL),
	(61, 1, NULL, false, 'default', 'loaf', 'loaf-50', NULL),
	(62, 1, NULL, false, 'default', 'loaf', 'loaf-51', NULL),
	(63, 1, NULL, false, 'default', 'loaf', 'loaf-52', NULL),
	(64, 1, NULL, false, 'default', 'loaf', 'loaf-53', NULL),
	(65, 1, NULL, false, 'default', 'loaf', 'loaf-54', NULL),
	(66, 1, NULL, false, 'default', 'loaf', 'loaf-55', NULL),
	(67, 1, NULL, false, 'default', 'loaf', 'loaf-56', NULL),
	(68, 1, NULL, false, 'default', 'loaf', 'loaf-57', NULL),
	(69, 1, NULL, false, 'default', 'loaf', 'loaf-58', NULL),
	(70, 1, NULL, false, 'default', 'loaf', 'loaf-59', NULL),
	(71, 1, NULL, false, 'default', 'loaf', 'loaf-60', NULL),
	(72, 1, NULL, false, 'default', 'loaf', 'loaf-61', NULL),
	(73, 1, NULL, false, 'default', 'loaf', 'loaf-62', NULL),
	(74, 1, NULL, false, 'default', 'loaf', 'loaf-63', NULL),
	(75, 1, NULL, false, 'default', 'loaf', 'loaf-64', NULL),
	(76, 1, NULL, false, 'default', 'loaf', 'loaf-65', NULL),
	(77, 1, NULL, false, 'default', 'loaf', 'loaf-66', NULL),
	(78, 1, NULL, false, 'default', 'loaf', 'loaf-67', NULL),
	(79, 1, NULL, false, 'default', 'loaf', 'loaf-68', NULL),
	(80, 1, NULL, false, 'default', 'loaf', 'loaf-69', NULL),
	(81, 1, NULL, false, 'default', 'loaf', 'loaf-70', NULL),
	(82, 1, NULL, false, 'default', 'loaf', 'loaf-71', NULL),
	(83, 1, NULL, false, 'default', 'loaf', 'loaf-72', NULL),
	(84, 1, NULL, false, 'default', 'loaf', 'loaf-73', NULL),
	(85, 1, NULL, false, 'default', 'loaf', 'loaf-74', NULL),
	(86, 1, NULL, false, 'default', 'loaf', 'loaf-75', NULL),
	(87, 1, NULL, false, 'default', 'loaf', 'loaf-76', NULL),
	(88, 1, NULL, false, 'default', 'loaf', 'loaf-77', NULL),
	(89, 1, NULL, false, 'default', 'loaf', 'loaf-78', NULL),
	(90, 1, NULL, false, 'default', 'loaf', 'loaf-79', NULL),
	(91, 1, NULL, false, 'default', 'loaf', 'loaf-80', NULL),
	(92, 1, NULL, false, 'default', 'loaf', 'loaf-81', NULL),
	(93, 1, NULL, false, 'default', 'loaf', 'loaf-82', NULL),
	(94, 1, NULL, false, 'default', 'loaf', 'loaf-83', NULL),
	(95, 1, NULL, false, 'default', 'loaf', 'loaf-84', NULL),
	(96, 1, NULL, false, 'default', 'loaf', 'loaf-85', NULL),
	(97, 1, NULL, false, 'default', 'loaf', 'loaf-86', NULL),
	(98, 1, NULL, false, 'default', 'loaf', 'loaf-87', NULL),
	(99, 1, NULL, false, 'default', 'loaf', 'loaf-88', NULL),
	(100, 1, NULL, false, 'default', 'loaf', 'loaf-89', NULL),
	(101, 1, NULL, false, 'default', 'loaf', 'loaf-90', NULL);
INSERT INTO fanout.entity OVERRIDING SYSTEM VALUE VALUES
	(102, 1, NULL, false, 'default', 'loaf', 'loaf-91', NULL),
	(103, 1, NULL, false, 'default', 'loaf', 'loaf-92', NULL),
	(104, 1, NULL, false, 'default', 'loaf', 'loaf-93', NULL),
	(105, 1, NULL, false, 'default', 'loaf', 'loaf-94', NULL),
	(106, 1, NULL, false, 'default', 'loaf', 'loaf-95', NULL),
	(107, 1, NULL, false, 'default', 'loaf', 'loaf-96', NULL),
	(108, 1, NULL, false, 'default', 'loaf', 'loaf-97', NULL),
	(109, 1, NULL, false, 'default', 'loaf', 'loaf-98', NULL),
	(110, 1, NULL, false, 'default', 'loaf', 'loaf-99', NULL),
	(111, 1, NULL, false, 'default', 'loaf', 'loaf-100', NULL),
	(112, 1, NULL, false, 'default', 'loaf', 'loaf-101', NULL),
	(113, 1, NULL, false, 'default', 'loaf', 'loaf-102', NULL),
	(114, 1, NULL, false, 'default', 'loaf', 'loaf-103', NULL),
	(115, 1, NULL, false, 'default', 'loaf', 'loaf-104', NULL),
	(116, 1, NULL, false, 'default', 'loaf', 'loaf-105', NULL),
	(117, 1, NULL, false, 'default', 'loaf', 'loaf-106', NULL),
	(118, 1, NULL, false, 'default', 'loaf', 'loaf-107', NULL),
	(119, 1, NULL, false, 'default', 'loaf', 'loaf-108', NULL),
	(120, 1, NULL, false, 'default', 'loaf', 'loaf-109', NULL),
	(121, 1, NULL, false, 'default', 'loaf', 'loaf-110', NULL),
	(122, 1, NULL, false, 'default', 'loaf', 'loaf-111', NULL),
	(123, 1, NULL, false, 'default', 'loaf', 'loaf-112', NULL),
	(124, 1, NULL, false, 'default', 'loaf', 'loaf-113', NULL),
	(125, 1, NULL, false, 'default', 'loaf', 'loaf-114', NULL),
	(126, 1, NULL, false, 'default', 'loaf', 'loaf-115', NULL),
	(127, 1, NULL, false, 'default', 'loaf', 'loaf-116', NULL),
	(128, 1, NULL, false, 'default', 'loaf', 'loaf-117', NULL),
	(129, 1, NULL, false, 'default', 'loaf', 'loaf-118', NULL),
	(130, 1, NULL, false, 'default', 'loaf', 'loaf-119', NULL),
	(131, 1, NULL, false, 'default', 'loaf', 'loaf-120', NULL),
	(132, 1, NULL, false, 'default', 'loaf', 'loaf-121', NULL),
	(133, 1, NULL, false, 'default', 'loaf', 'loaf-122', NULL),
	(134, 1, NULL, false, 'default', 'loaf', 'loaf-123', NULL),
	(135, 1, NULL, false, 'default', 'loaf', 'loaf-124', NULL),
	(136, 1, NULL, false, 'default', 'loaf', 'loaf-125', NULL),
	(137, 1, NULL, false, 'default', 'loaf', 'loaf-126', NULL),
	(138, 1, NULL, false, 'default', 'loaf', 'loaf-127', NULL),
	(139, 1, NULL, false, 'default', 'loaf', 'loaf-128', NULL),
	(140, 1, NULL, false, 'default', 'loaf', 'loaf-129', NULL),
	(141, 1, NULL, false, 'default', 'loaf', 'loaf-130', NULL),
	(142, 1, NULL, false, 'default', 'loaf', 'loaf-131', NULL),
	(143, 1, NULL, false, 'default', 'loaf', 'loaf-132', NULL),
	(144, 1, NULL, false, 'default', 'loaf', 'loaf-133', NULL),
	(145, 1, NULL, false, 'default', 'loaf', 'loaf-134', NULL),
	(146, 1, NULL, false, 'default', 'loaf', 'loaf-135', NULL),
	(147, 1, NULL, false, 'default', 'loaf', 'loaf-136', NULL),
	(148, 1, NULL, false, 'default', 'loaf', 'loaf-137', NULL),
	(149, 1, NULL, false, 'default', 'loaf', 'loaf-138', NULL),
	(150, 1, NULL, false, 'default', 'loaf', 'loaf-139', NULL),
	(151, 1, NULL, false, 'default', 'loaf', 'loaf-140', NULL),
	(152, 1, NULL, false, 'default', 'loaf', 'loaf-141', NULL),
	(153, 1, NULL, false, 'default', 'loaf', 'loaf-142', NULL),
	(154, 1, NULL, false, 'default', 'loaf', 'loaf-143', NULL),
	(155, 1, NULL, false, 'default', 'loaf', 'loaf-144', NULL),
	(156, 1, NULL, false, 'default', 'loaf', 'loaf-145', NULL),
	(157, 1, NULL, false, 'default', 'loaf', 'loaf-146', NULL),
	(158, 1, NULL, false, 'default', 'loaf', 'loaf-147', NULL),
	(159, 1, NULL, false, 'default', 'loaf', 'loaf-148', NULL),
	(160, 1, NULL, false, 'default', 'loaf', 'loaf-149', NULL),
	(161, 1, NULL, false, 'default', 'loaf', 'loaf-150', NULL),
	(162, 1, NULL, false, 'default', 'loaf', 'loaf-151', NULL),
	(163, 1, NULL, false, 'default', 'loaf', 'loaf-152', NULL),
	(164, 1, NULL, false, 'default', 'loaf', 'loaf-153', NULL),
	(165, 1, NULL, false, 'default', 'loaf', 'loaf-154', NULL),
	(166, 1, NULL, false, 'default', 'loaf', 'loaf-155', NULL),
	(167, 1, NULL, false, 'default', 'loaf', 'loaf-156', NULL),
	(168, 1, NULL, false, 'default', 'loaf', 'loaf-157', NULL),
	(169, 1, NULL, false, 'default', 'loaf', 'loaf-158', NULL),
	(170, 1, NULL, false, 'default', 'loaf', 'loaf-159', NULL),
	(171, 1, NULL, false, 'default', 'loaf', 'loaf-160', NULL),
	(172, 1, NULL, false, 'default', 'loaf', 'loaf-161', NULL),
	(173, 1, NULL, false, 'default', 'loaf', 'loaf-162', NULL),
	(174, 1, NULL, false, 'default', 'loaf', 'loaf-163', NULL),
	(175, 1, NULL, false, 'default', 'loaf', 'loaf-164', NULL),
	(176, 1, NULL, false, 'default', 'loaf', 'loaf-165', NULL),
	(177, 1, NULL, false, 'default', 'loaf', 'loaf-166', NULL),
	(178, 1, NULL, false, 'default', 'loaf', 'loaf-167', NULL),
	(179, 1, NULL, false, 'default', 'loaf', 'loaf-168', NULL),
	(180, 1, NULL, false, 'default', 'loaf', 'loaf-169', NULL),
	(181, 1, NULL, false, 'default', 'loaf', 'loaf-170', NULL),
	(182, 1, NULL, false, 'default', 'loaf', 'loaf-171', NULL),
	(183, 1, NULL, false, 'default', 'loaf', 'loaf-172', NULL),
	(184, 1, NULL, false, 'default', 'loaf', 'loaf-173', NULL),
	(185, 1, NULL, false, 'default', 'loaf', 'loaf-174', NULL),
	(186, 1, NULL, false, 'default', 'loaf', 'loaf-175', NULL),
	(187, 1, NULL, false, 'default', 'loaf', 'loaf-176', NULL),
	(188, 1, NULL, false, 'default', 'loaf', 'loaf-177', NULL),
	(189, 1, NULL, false, 'default', 'loaf', 'loaf-178', NULL),
	(190, 1, NULL, false, 'default', 'loaf', 'loaf-179', NULL),
	(191, 1, NULL, false, 'default', 'loaf', 'loaf-180', NULL),
	(192, 1, NULL, false, 'default', 'loaf', 'loaf-181', NULL),
	(193, 1, NULL, false, 'default', 'loaf', 'loaf-182', NULL),
	(194, 1, NULL, false, 'default', 'loaf', 'loaf-183', NULL),
	(195, 1, NULL, false, 'default', 'loaf', 'loaf-184', NULL),
	(196, 1, NULL, false, 'default', 'loaf', 'loaf-185', NULL),
	(197, 1, NULL, false, 'default', 'loaf', 'loaf-186', NULL),
	(198, 1, NULL, false, 'default', 'loaf', 'loaf-187', NULL),
	(199, 1, NULL, false, 'default', 'loaf', 'loaf-188', NULL),
	(200, 1, NULL, false, 'default', 'loaf', 'loaf-189', NULL),
	(201, 1, NULL, false, 'default', 'loaf', 'loaf-190', NULL);
INSERT INTO fanout.entity OVERRIDING SYSTEM VALUE VALUES
	(202, 1, NULL, false, 'default', 'loaf', 'loaf-191', NULL),
	(203, 1, NULL, false, 'default', 'loaf', 'loaf-192', NULL),
	(204, 1, NULL, false, 'default', 'loaf', 'loaf-193', NULL),
	(205, 1, NULL, false, 'default', 'loaf', 'loaf-194', NULL),
	(206, 1, NULL, false, 'default', 'loaf', 'loaf-195', NULL),
	(207, 1, NULL, false, 'default', 'loaf', 'loaf-196', NULL),
	(208, 1, NULL, false, 'default', 'loaf', 'loaf-197', NULL),
	(209, 1, NULL, false, 'default', 'loaf', 'loaf-198', NULL),
	(210, 1, NULL, false, 'default', 'loaf', 'loaf-199', NULL),
	(211, 1, NULL, false, 'default', 'loaf', 'loaf-200', NULL);

INSERT INTO fanout.event OVERRIDING SYSTEM VALUE VALUES
	(1, 1, 1, '2027-01-10 02:46:47.02529+00', '29ae5d92-ce0b-4583-ba21-baa366eea99c', 43, NULL, false, 'account.opened', '{1}', NULL, '{"id": "ann", "shop": "north", "number": 1}', NULL),
	(2, 2, 1, '2027-01-10 02:46:47.097133+00', '4a285f35-10f3-4b25-9730-e8f0127a4eda', 50, NULL, false, 'invoice.issued', '{4}', NULL, '{"id": "north-bill", "shop": "north", "number": 1}', NULL),
	(3, 3, 1, '2027-01-10 02:46:47.267633+00', '12f28dbb-af7a-4615-9d92-a33903c78551', 31, NULL, false, 'cake.ordered', '{2}', NULL, '{"id": "birthday", "number": 1}', NULL),
	(4, 4, 1, '2027-01-10 02:46:55.356917+00', '0684b47c-c81b-4a66-97e6-1f830634ba47', 56, 1, false, 'fanout-schedule.due', '{3}', 'fanout-schedule/newsletter/2027-01-10T02:46:55Z', '{"name": "newsletter"}', '{"due-at": "2027-01-10T02:46:55Z"}'),
	(5, 5, 1, '2027-01-10 02:46:55.357599+00', '70fb8d2f-0fb8-43bd-9b19-f62a4ae5fb6c', 55, 1, false, 'fanout-schedule.due', '{3}', 'fanout-schedule/stocktake/2027-01-10T02:46:55Z', '{"name": "stocktake"}', '{"due-at": "2027-01-10T02:46:55Z"}'),
	(6, 5, 2, '2027-01-10 02:46:56.160451+00', 'fec40e8c-4d10-41ab-8fd8-06d1de22a6af', 55, 1, false, 'fanout-schedule.due', '{3}', 'fanout-schedule/stocktake/2027-01-10T02:46:56Z', '{"name": "stocktake"}', '{"due-at": "2027-01-10T02:46:56Z"}'),
	(7, 6, 1, '2027-01-10 02:47:02.56554+00', '623863fa-9dc0-48c2-8c93-be0407b1573d', 43, NULL, false, 'account.opened', '{1}', NULL, '{"id": "bad", "shop": "north", "number": 1}', NULL),
	(8, 2, 2, '2027-01-10 02:47:02.694781+00', '430b4bd4-d63d-4d66-9590-48cc7f54952b', 50, NULL, false, 'invoice.issued', '{4}', NULL, '{"id": "north-bill", "shop": "north", "number": 2}', NULL),
	(9, 8, 1, '2027-01-10 02:47:02.74287+00', '87262f72-53d0-4bdb-aede-5e5d0bf66ed1', 43, NULL, false, 'account.opened', '{1}', NULL, '{"id": "bob", "shop": "south", "number": 1}', NULL),
	(10, 9, 1, '2027-01-10 02:47:02.782583+00', '562cac92-dab9-4de4-9164-b4630536392b', 50, NULL, false, 'invoice.issued', '{4}', NULL, '{"id": "south-bill", "shop": "south", "number": 1}', NULL),
	(11, 10, 1, '2027-01-10 02:47:03.921012+00', '1d033396-fee9-4f5c-bea0-aec61adeb00e', 26, NULL, false, 'cake.ordered', '{2}', NULL, '{"id": "bad", "number": 1}', NULL),
	(12, 11, 1, '2027-01-10 02:47:03.994083+00', '0c7637e7-3550-4681-9d1a-8b0a7486e479', 30, NULL, false, 'cake.ordered', '{2}', NULL, '{"id": "wedding", "number": 1}', NULL),
	(13, 12, 1, '2027-01-10 02:47:04.833454+00', '2abd37d5-df89-4d47-aed2-eca3f00b6055', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-1", "number": 1}', NULL),
	(14, 13, 1, '2027-01-10 02:47:04.8566+00', '096e3fc7-aadf-473c-8ed4-d78e8fc39d90', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-2", "number": 1}', NULL),
	(15, 14, 1, '2027-01-10 02:47:04.866641+00', '95153287-34cd-4f1c-9343-9182426fb595', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-3", "number": 1}', NULL),
	(16, 15, 1, '2027-01-10 02:47:04.934638+00', '20082a03-6b43-41c2-984e-aeac842c82d9', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-4", "number": 1}', NULL),
	(17, 16, 1, '2027-01-10 02:47:04.94423+00', '9acd13b9-6c1f-416f-9f9b-bed2434eadbb', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-5", "number": 1}', NULL),
	(18, 17, 1, '2027-01-10 02:47:04.971746+00', '65b0f05f-2825-4602-aad3-3c107fc34d65', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-6", "number": 1}', NULL),
	(19, 18, 1, '2027-01-10 02:47:05.003873+00', '24bf3a4b-10ed-401a-9308-b6944f681139', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-7", "number": 1}', NULL),
	(20, 19, 1, '2027-01-10 02:47:05.028893+00', 'd57f6ea3-dd3d-4e42-973a-f137ffe5c51c', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-8", "number": 1}', NULL),
	(21, 20, 1, '2027-01-10 02:47:05.071721+00', '5a82075c-1463-4f6e-a44a-da700043b5fa', 29, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-9", "number": 1}', NULL),
	(22, 21, 1, '2027-01-10 02:47:05.103423+00', '633e232f-034c-4103-808c-b0a6cb3b2374', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-10", "number": 1}', NULL),
	(23, 22, 1, '2027-01-10 02:47:05.121747+00', '30ff2601-3805-4145-9785-2b75226d2753', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-11", "number": 1}', NULL),
	(24, 23, 1, '2027-01-10 02:47:05.149488+00', '735b5666-171d-478b-8068-5b0cb2bd6136', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-12", "number": 1}', NULL),
	(25, 24, 1, '2027-01-10 02:47:05.171442+00', '972beba4-6b7d-483a-a45d-769efe896035', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-13", "number": 1}', NULL),
	(26, 25, 1, '2027-01-10 02:47:05.178183+00', '11cd7ae0-2b09-4f76-97ea-7447be009a5f', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-14", "number": 1}', NULL),
	(27, 26, 1, '2027-01-10 02:47:05.228102+00', 'ac8f1cdc-2af9-47c1-8296-c18036a8c865', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-15", "number": 1}', NULL),
	(28, 27, 1, '2027-01-10 02:47:05.253904+00', '30315a8d-5129-4d86-badf-21cc3e1e82be', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-16", "number": 1}', NULL),
	(29, 28, 1, '2027-01-10 02:47:05.261887+00', '4ac9e298-96dc-4901-b35a-6da34c0ee829', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-17", "number": 1}', NULL),
	(30, 29, 1, '2027-01-10 02:47:05.269932+00', 'f500ccee-6bea-4131-9d33-24b724fa0f7a', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-18", "number": 1}', NULL),
	(31, 30, 1, '2027-01-10 02:47:05.285698+00', '30efcde3-687f-46db-aa9a-ed5e16f4cc59', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-19", "number": 1}', NULL),
	(32, 31, 1, '2027-01-10 02:47:05.310465+00', 'd7f307cb-b280-4472-8a71-6cd066d11274', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-20", "number": 1}', NULL),
	(33, 32, 1, '2027-01-10 02:47:05.333504+00', 'f77a8f7a-72a4-429d-9fb4-18786c102103', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-21", "number": 1}', NULL),
	(34, 33, 1, '2027-01-10 02:47:05.372774+00', '7258a1f2-d8b5-400c-99ee-832850d338a0', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-22", "number": 1}', NULL),
	(35, 34, 1, '2027-01-10 02:47:05.387663+00', 'e16f8f99-0ca9-428b-b3cf-5adf5496a9c6', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-23", "number": 1}', NULL),
	(36, 35, 1, '2027-01-10 02:47:05.418242+00', '4488cde4-c728-48a6-afa4-e11509a02542', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-24", "number": 1}', NULL),
	(37, 36, 1, '2027-01-10 02:47:05.474157+00', '08dd980e-20d1-404a-b047-dcded0df5b1e', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-25", "number": 1}', NULL),
	(38, 37, 1, '2027-01-10 02:47:05.484133+00', '81292de0-6242-4d25-a491-88b7f5c98422', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-26", "number": 1}', NULL),
	(39, 38, 1, '2027-01-10 02:47:05.496001+00', '5e6ea723-19a5-46cc-b195-8a3b8ae2d11e', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-27", "number": 1}', NULL),
	(40, 39, 1, '2027-01-10 02:47:05.531279+00', 'ff7cdda6-8c19-4364-8579-1e0ef7d9e0c3', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-28", "number": 1}', NULL),
	(41, 40, 1, '2027-01-10 02:47:05.562071+00', '87c35b22-ae7c-4238-bcb3-252409e6aae1', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-29", "number": 1}', NULL),
	(42, 41, 1, '2027-01-10 02:47:05.585849+00', 'c82013a6-0dff-425a-b805-6547cf8dd4f8', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-30", "number": 1}', NULL),
	(43, 42, 1, '2027-01-10 02:47:05.621851+00', 'c0d47d96-c746-4cd7-ba9f-28ee086ec9ca', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-31", "number": 1}', NULL),
	(44, 43, 1, '2027-01-10 02:47:05.630035+00', '2703aa8a-96ad-4c1e-b1c8-bf12af3aaf03', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-32", "number": 1}', NULL),
	(45, 44, 1, '2027-01-10 02:47:05.659479+00', '384f9d13-89b8-457b-a5d8-3f660653fa6b', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-33", "number": 1}', NULL),
	(46, 45, 1, '2027-01-10 02:47:05.724167+00', 'fff4c3e4-adcb-40cd-99d5-f4823dbeee13', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-34", "number": 1}', NULL),
	(47, 46, 1, '2027-01-10 02:47:05.735668+00', '0aed11c1-73a2-42bb-bf86-095ed4d26d34', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-35", "number": 1}', NULL),
	(48, 47, 1, '2027-01-10 02:47:05.755093+00', '293658f4-dc70-4f98-87c1-0224b5b7f35f', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-36", "number": 1}', NULL),
	(49, 48, 1, '2027-01-10 02:47:05.798039+00', '4fddc9e4-23dd-4e74-b048-fb05abeb0474', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-37", "number": 1}', NULL),
	(50, 49, 1, '2027-01-10 02:47:05.819051+00', '1a7c2505-17b5-46fd-84a6-b26149d32c78', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-38", "number": 1}', NULL),
	(51, 50, 1, '2027-01-10 02:47:05.868179+00', '8aac2ff2-e422-465b-b8f2-821ac609ac84', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-39", "number": 1}', NULL),
	(52, 51, 1, '2027-01-10 02:47:05.896421+00', 'a26b2926-02af-4a13-b9b6-73375810e346', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-40", "number": 1}', NULL),
	(53, 52, 1, '2027-01-10 02:47:05.936437+00', '3f415add-2e15-4ff6-a3d0-7ac96d1b8708', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-41", "number": 1}', NULL),
	(54, 53, 1, '2027-01-10 02:47:06.002034+00', '55dc08d4-b7d4-4d43-b870-d83bb06b29f7', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-42", "number": 1}', NULL),
	(55, 54, 1, '2027-01-10 02:47:06.015586+00', 'db7dcebf-d0d2-4523-aecc-bf7aca7745ed', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-43", "number": 1}', NULL),
	(56, 55, 1, '2027-01-10 02:47:06.024125+00', '6a25f5a0-b3b4-4254-8dba-469d34ef6ae2', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-44", "number": 1}', NULL),
	(57, 56, 1, '2027-01-10 02:47:06.051169+00', 'c7508547-3d80-4fb7-99d5-49d23a9c632b', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-45", "number": 1}', NULL),
	(58, 57, 1, '2027-01-10 02:47:06.132262+00', '27c123dc-3fee-4ac2-be67-755208f25d17', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-46", "number": 1}', NULL),
	(59, 58, 1, '2027-01-10 02:47:06.16156+00', '173c5872-cd5c-4ed8-b635-2fa8ed7ac522', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-47", "number": 1}', NULL),
	(60, 59, 1, '2027-01-10 02:47:06.172685+00', 'e3a3b39b-e8ed-4b9b-81a3-fffc980d20c2', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-48", "number": 1}', NULL),
	(61, 60, 1, '2027-01-10 02:47:06.187047+00', '49faee85-f7eb-4b35-9592-cc565ec39d8e', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-49", "number": 1}', NULL),
	(62, 61, 1, '2027-01-10 02:47:06.218455+00', '2ec07aa9-6066-4e87-95cd-84422e367ba5', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-50", "number": 1}', NULL),
	(63, 62, 1, '2027-01-10 02:47:06.238078+00', '8a7e8e58-3083-4704-89b4-4db15c5fccc0', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-51", "number": 1}', NULL),
	(64, 63, 1, '2027-01-10 02:47:06.249618+00', '81cf0591-e8da-47bd-bf67-b205ea66dba2', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-52", "number": 1}', NULL),
	(65, 64, 1, '2027-01-10 02:47:06.314996+00', '08d0029a-6f90-40de-a411-58844a1d8288', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-53", "number": 1}', NULL),
	(66, 65, 1, '2027-01-10 02:47:06.3232+00', 'fdd5190e-4fda-4783-a4c9-0870c2910b19', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-54", "number": 1}', NULL),
	(67, 66, 1, '2027-01-10 02:47:06.328045+00', '5306a8e1-b894-45d8-a3ea-6594fb09af59', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-55", "number": 1}', NULL),
	(68, 67, 1, '2027-01-10 02:47:06.413402+00', 'c4b953eb-11e7-4531-9a76-89d08a77b1b2', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-56", "number": 1}', NULL),
	(69, 68, 1, '2027-01-10 02:47:06.421217+00', '92f91df8-3332-4faa-b180-c559bb899d46', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-57", "number": 1}', NULL),
	(70, 69, 1, '2027-01-10 02:47:06.48063+00', 'd62ac9c0-377f-42e0-81a6-1019af2497d6', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-58", "number": 1}', NULL),
	(71, 70, 1, '2027-01-10 02:47:06.495293+00', 'bdab25b2-8238-4e41-a3c6-7a4f04faab54', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-59", "number": 1}', NULL),
	(72, 71, 1, '2027-01-10 02:47:06.522086+00', '288dc46b-4830-4cb6-ba02-26f92a1a6b32', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-60", "number": 1}', NULL),
	(73, 72, 1, '2027-01-10 02:47:06.540197+00', '31df5e1a-592e-4d99-966a-833ea6b89023', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-61", "number": 1}', NULL),
	(74, 73, 1, '2027-01-10 02:47:06.575119+00', '8e5f07db-d7a5-456e-8ce6-5ac04643f1b4', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-62", "number": 1}', NULL),
	(75, 74, 1, '2027-01-10 02:47:06.587012+00', 'f36e3386-965c-40f0-bbcf-ee8b55cf865f', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-63", "number": 1}', NULL),
	(76, 75, 1, '2027-01-10 02:47:06.591538+00', '5801f9d7-ba8b-413a-9a91-78d97a757a65', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-64", "number": 1}', NULL),
	(77, 76, 1, '2027-01-10 02:47:06.622954+00', '0befb98c-c647-42c8-9cc6-6d032c821c42', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-65", "number": 1}', NULL),
	(78, 77, 1, '2027-01-10 02:47:06.693108+00', '4c152a6c-c8e0-494c-ad1f-d4897b12634b', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-66", "number": 1}', NULL),
	(79, 78, 1, '2027-01-10 02:47:06.715494+00', '15e3ddd1-7f66-43cc-b2bd-1fbec0d37fe2', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-67", "number": 1}', NULL),
	(80, 79, 1, '2027-01-10 02:47:06.719113+00', 'd36381c1-acf8-4328-b961-eeec29526360', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-68", "number": 1}', NULL),
	(81, 80, 1, '2027-01-10 02:47:06.750631+00', '32bc9e80-06ba-4bb5-9fb1-1a233c150745', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-69", "number": 1}', NULL),
	(82, 81, 1, '2027-01-10 02:47:06.760105+00', '49175a1f-d2f7-49ac-af34-b8aefd72dfed', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-70", "number": 1}', NULL),
	(83, 82, 1, '2027-01-10 02:47:06.781593+00', 'b61f017d-c539-490d-b755-eb38343056ee', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-71", "number": 1}', NULL),
	(84, 83, 1, '2027-01-10 02:47:06.788728+00', 'e042f53d-b641-488e-be77-eb13a54ee7dd', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-72", "number": 1}', NULL),
	(85, 84, 1, '2027-01-10 02:47:06.824759+00', 'bc3455fa-d37b-4079-b3a1-82f6fe8816e4', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-73", "number": 1}', NULL),
	(86, 85, 1, '2027-01-10 02:47:06.832753+00', 'c6ad11e5-3b89-42ac-9a33-fe3e94467526', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-74", "number": 1}', NULL),
	(87, 86, 1, '2027-01-10 02:47:06.864238+00', '75d0c458-36d8-41ac-9992-5ab1087577f2', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-75", "number": 1}', NULL),
	(88, 87, 1, '2027-01-10 02:47:06.868043+00', 'f4cd9615-f4db-42bb-b6ed-18079eff59b6', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-76", "number": 1}', NULL),
	(89, 88, 1, '2027-01-10 02:47:06.884963+00', '1ce469f0-0035-41a8-941d-2bbc47b7b5d5', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-77", "number": 1}', NULL),
	(90, 89, 1, '2027-01-10 02:47:06.944015+00', '58c27946-f09e-4f81-a463-0e8d1b26652b', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-78", "number": 1}', NULL),
	(91, 90, 1, '2027-01-10 02:47:06.959384+00', '7365c494-bfe9-4472-b22f-3d700f5fba0f', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-79", "number": 1}', NULL),
	(92, 91, 1, '2027-01-10 02:47:07.008819+00', '55f01efd-7549-4ce9-8caa-b4e666c452b1', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-80", "number": 1}', NULL),
	(93, 92, 1, '2027-01-10 02:47:07.062973+00', 'c84aa24e-055d-4551-a242-cb4e905ee290', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-81", "number": 1}', NULL),
	(94, 93, 1, '2027-01-10 02:47:07.069333+00', 'd98b4e3a-4dfd-475c-8b7d-cd2a072b269a', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-82", "number": 1}', NULL),
	(95, 94, 1, '2027-01-10 02:47:07.099377+00', '21b104cb-ad98-4aa1-bff3-097af9fb2aa5', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-83", "number": 1}', NULL),
	(96, 95, 1, '2027-01-10 02:47:07.115371+00', '4b323776-6669-43a8-8e01-77f1528fef50', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-84", "number": 1}', NULL),
	(97, 96, 1, '2027-01-10 02:47:07.141278+00', '94e3dc5f-4b27-4658-8af8-1e9c95cd7882', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-85", "number": 1}', NULL),
	(98, 97, 1, '2027-01-10 02:47:07.172363+00', '46fd05a8-1611-4248-ac0e-7afce2e96e04', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-86", "number": 1}', NULL),
	(99, 98, 1, '2027-01-10 02:47:07.225458+00', 'eae8fe98-3190-4e8c-819e-348030a9600c', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-87", "number": 1}', NULL),
	(100, 99, 1, '2027-01-10 02:47:07.238786+00', '80fc77c6-e3c6-413d-8f20-014f7a4a1621', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-88", "number": 1}', NULL);
INSERT INTO fanout.event OVERRIDING SYSTEM VALUE VALUES
	(101, 100, 1, '2027-01-10 02:47:07.262056+00', '67e8a369-b108-4ec1-8321-9cb36a96107b', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-89", "number": 1}', NULL),
	(102, 101, 1, '2027-01-10 02:47:07.280827+00', '26395a32-50b9-495c-ba6a-38c708bc4c13', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-90", "number": 1}', NULL),
	(103, 102, 1, '2027-01-10 02:47:07.308222+00', '18064688-e574-4fa7-940b-e13867bc4786', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-91", "number": 1}', NULL),
	(104, 103, 1, '2027-01-10 02:47:07.329109+00', '5bde2749-c4ba-468a-90b7-fe0c4f985910', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-92", "number": 1}', NULL),
	(105, 104, 1, '2027-01-10 02:47:07.336144+00', 'dee0579d-1df3-4735-9f66-f8287f5f0929', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-93", "number": 1}', NULL),
	(106, 105, 1, '2027-01-10 02:47:07.386441+00', '89829625-5f99-40f9-9817-3337a7f898c1', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-94", "number": 1}', NULL),
	(107, 106, 1, '2027-01-10 02:47:07.396262+00', 'b96b58b2-0c66-4d36-850e-3ed8175f7a53', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-95", "number": 1}', NULL),
	(108, 107, 1, '2027-01-10 02:47:07.443962+00', 'e4077ea6-c9ce-4a40-9962-6d426443c075', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-96", "number": 1}', NULL),
	(109, 108, 1, '2027-01-10 02:47:07.452178+00', '0679e0ed-1197-4410-8b43-1bd3e848a6ec', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-97", "number": 1}', NULL),
	(110, 109, 1, '2027-01-10 02:47:07.490067+00', 'f125d345-290b-43df-87ac-a7190453c66a', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-98", "number": 1}', NULL),
	(111, 110, 1, '2027-01-10 02:47:07.531099+00', '7ba74a92-2cfe-4425-b65c-dbef1fe44332', 30, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-99", "number": 1}', NULL),
	(112, 111, 1, '2027-01-10 02:47:07.540671+00', 'd71b922e-e4b8-492a-b17b-0fc9785493f1', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-100", "number": 1}', NULL),
	(113, 112, 1, '2027-01-10 02:47:07.570627+00', '65cf4410-0e32-47d8-8a36-41b26f215893', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-101", "number": 1}', NULL),
	(114, 113, 1, '2027-01-10 02:47:07.594303+00', '599b796e-b557-4c0b-8dc7-327fcc5ed1ae', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-102", "number": 1}', NULL),
	(115, 114, 1, '2027-01-10 02:47:07.604178+00', '04b90ffc-0ac3-4589-b2eb-ac23e9339755', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-103", "number": 1}', NULL),
	(116, 115, 1, '2027-01-10 02:47:07.620707+00', 'def5bea4-8673-44b5-98eb-b4b1ae5211b6', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-104", "number": 1}', NULL),
	(117, 116, 1, '2027-01-10 02:47:07.657969+00', '41934132-ff10-4121-b166-0ef86b9d145b', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-105", "number": 1}', NULL),
	(118, 117, 1, '2027-01-10 02:47:07.701244+00', 'be5ee3fe-a386-4c32-88df-370d2dff9b03', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-106", "number": 1}', NULL),
	(119, 118, 1, '2027-01-10 02:47:07.729635+00', '2fb3a288-50cf-4c1e-9c54-c3050577f90a', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-107", "number": 1}', NULL),
	(120, 119, 1, '2027-01-10 02:47:07.759959+00', '5bdf8da4-3af3-446f-968e-dac406d8027b', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-108", "number": 1}', NULL),
	(121, 120, 1, '2027-01-10 02:47:07.851881+00', 'f94d1722-3b44-40cf-a594-50b46c724f08', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-109", "number": 1}', NULL),
	(122, 121, 1, '2027-01-10 02:47:07.876531+00', 'd1c7a4a8-30b5-4105-ad28-c4697276c402', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-110", "number": 1}', NULL),
	(123, 122, 1, '2027-01-10 02:47:07.932165+00', 'f03f92b5-7e40-4024-98dd-eb0b77b642da', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-111", "number": 1}', NULL),
	(124, 123, 1, '2027-01-10 02:47:07.969819+00', '944f4e72-0702-40ca-a580-531a48e21b18', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-112", "number": 1}', NULL),
	(125, 124, 1, '2027-01-10 02:47:07.981962+00', '8b27dc91-2b5d-4af0-9ae2-a32ff101121d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-113", "number": 1}', NULL),
	(126, 125, 1, '2027-01-10 02:47:08.009347+00', '816bb563-8071-4443-9a87-40454e4a6b6b', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-114", "number": 1}', NULL),
	(127, 126, 1, '2027-01-10 02:47:08.051243+00', 'ec5c08fa-8dfb-4ac8-975c-fd0190c7d57e', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-115", "number": 1}', NULL),
	(128, 127, 1, '2027-01-10 02:47:08.076188+00', '713b8358-105d-489c-8aef-744945a10266', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-116", "number": 1}', NULL),
	(129, 128, 1, '2027-01-10 02:47:08.112161+00', '2158bba5-68cb-4127-8a2f-1d5e65d88480', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-117", "number": 1}', NULL),
	(130, 129, 1, '2027-01-10 02:47:08.139923+00', 'bfd5268a-a0ea-491d-a04a-2a89aa20ab7d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-118", "number": 1}', NULL),
	(131, 130, 1, '2027-01-10 02:47:08.198357+00', '0e89a30a-9b25-4a15-8ab3-991fa3a90119', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-119", "number": 1}', NULL),
	(132, 131, 1, '2027-01-10 02:47:08.261103+00', '93a205f6-69ec-44f2-9152-393c5467a98e', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-120", "number": 1}', NULL),
	(133, 132, 1, '2027-01-10 02:47:08.279279+00', '26670d89-fe5d-4083-ab10-7116064ec5a7', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-121", "number": 1}', NULL),
	(134, 133, 1, '2027-01-10 02:47:08.312444+00', '61ec0104-ec8b-4260-b1b8-3aeabc08834a', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-122", "number": 1}', NULL),
	(135, 134, 1, '2027-01-10 02:47:08.33173+00', 'ca7f8e2d-9704-419b-b6bd-f3d5f2fa9c5a', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-123", "number": 1}', NULL),
	(136, 135, 1, '2027-01-10 02:47:08.343163+00', '046a104a-ce75-4169-a345-285ba93f65a9', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-124", "number": 1}', NULL),
	(137, 136, 1, '2027-01-10 02:47:08.354777+00', '6cda53ff-dc80-4baf-937e-aab4555c1301', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-125", "number": 1}', NULL),
	(138, 137, 1, '2027-01-10 02:47:08.381315+00', 'c9eafb3a-e8b6-4f47-8e10-85ad3c7fd3e7', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-126", "number": 1}', NULL),
	(139, 138, 1, '2027-01-10 02:47:08.420805+00', 'b1f9f952-7d40-4e9a-bed6-74ac9065fe1d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-127", "number": 1}', NULL),
	(140, 139, 1, '2027-01-10 02:47:08.487364+00', 'cddfa94c-e3be-4848-9626-74d4ac07682d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-128", "number": 1}', NULL),
	(141, 140, 1, '2027-01-10 02:47:08.511532+00', '2e8af6e4-b042-4565-8f6d-39e69192c4e9', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-129", "number": 1}', NULL),
	(142, 141, 1, '2027-01-10 02:47:08.520282+00', '274b52c7-d882-418f-ba80-ec4504ef69fd', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-130", "number": 1}', NULL),
	(143, 142, 1, '2027-01-10 02:47:08.561374+00', 'ab756a45-8d8b-4e4b-8074-90c543ade777', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-131", "number": 1}', NULL),
	(144, 143, 1, '2027-01-10 02:47:08.569234+00', '32f6cec9-ee13-4078-968c-36803eb5ef71', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-132", "number": 1}', NULL),
	(145, 144, 1, '2027-01-10 02:47:08.604254+00', 'e5d18d54-7ceb-4ae0-8e33-ea6d3ec2e908', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-133", "number": 1}', NULL),
	(146, 145, 1, '2027-01-10 02:47:08.658915+00', 'c84070b6-7c5c-4d26-a6c0-fb7014887b3b', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-134", "number": 1}', NULL),
	(147, 146, 1, '2027-01-10 02:47:08.672393+00', '8bf1a27f-8d0e-4643-ad93-412b5e3fec44', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-135", "number": 1}', NULL),
	(148, 147, 1, '2027-01-10 02:47:08.67644+00', '8e4678f2-1f6c-4c90-8f1a-ec3803841b9d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-136", "number": 1}', NULL),
	(149, 148, 1, '2027-01-10 02:47:08.724235+00', '3262490d-b06d-47ad-a250-af02266518b7', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-137", "number": 1}', NULL),
	(150, 149, 1, '2027-01-10 02:47:08.770035+00', '0c7d1ff7-2304-4ebf-a2a7-1063b2b5fec1', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-138", "number": 1}', NULL),
	(151, 150, 1, '2027-01-10 02:47:08.774267+00', '15f9df51-7159-4888-9df3-f18535f4fef8', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-139", "number": 1}', NULL),
	(152, 151, 1, '2027-01-10 02:47:08.81633+00', 'f568f56a-37b5-4dd9-b0de-0239bad27987', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-140", "number": 1}', NULL),
	(153, 152, 1, '2027-01-10 02:47:08.824933+00', '6f45e84b-a0dd-4c34-8b92-499381b3c23d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-141", "number": 1}', NULL),
	(154, 153, 1, '2027-01-10 02:47:08.870994+00', '8b90aa1b-f49e-4dda-b5d1-7525458c5d7a', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-142", "number": 1}', NULL),
	(155, 154, 1, '2027-01-10 02:47:08.88183+00', '3ae9a7c6-152a-45e3-9ae0-b9458a6be92c', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-143", "number": 1}', NULL),
	(156, 155, 1, '2027-01-10 02:47:08.889385+00', 'b713187b-5165-44fd-b7bd-78ecf09eb2e9', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-144", "number": 1}', NULL),
	(157, 156, 1, '2027-01-10 02:47:08.929508+00', '56dabd90-8fea-41dc-9a13-ea0b3c476f1a', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-145", "number": 1}', NULL),
	(158, 157, 1, '2027-01-10 02:47:08.937146+00', '79712fea-0235-445f-9d89-8a986ede3689', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-146", "number": 1}', NULL),
	(159, 158, 1, '2027-01-10 02:47:08.965475+00', 'e52ebd2f-ea1c-4157-ac8b-82bc906b1a86', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-147", "number": 1}', NULL),
	(160, 159, 1, '2027-01-10 02:47:08.987725+00', '80a2f803-fd57-492e-ba4b-74f2ce9845e0', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-148", "number": 1}', NULL),
	(161, 160, 1, '2027-01-10 02:47:08.998721+00', 'ead0d88d-df8f-4721-9b4d-f1c6d03c82c5', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-149", "number": 1}', NULL),
	(162, 161, 1, '2027-01-10 02:47:09.023567+00', 'bc43a944-3d95-4fbb-911b-44f43c9a35ed', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-150", "number": 1}', NULL),
	(163, 162, 1, '2027-01-10 02:47:09.035377+00', '52a731a4-c7d8-4766-8c78-bbf5765d234f', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-151", "number": 1}', NULL),
	(164, 163, 1, '2027-01-10 02:47:09.061937+00', '5d8b8d1a-b59c-4a10-a2e3-a1d84748d71b', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-152", "number": 1}', NULL),
	(165, 164, 1, '2027-01-10 02:47:09.086022+00', 'a88e9130-43cc-443c-a4ad-cb22653c9c71', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-153", "number": 1}', NULL),
	(166, 165, 1, '2027-01-10 02:47:09.124324+00', 'b1cb2db7-c494-4384-812e-c5df6f1ce228', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-154", "number": 1}', NULL),
	(167, 166, 1, '2027-01-10 02:47:09.149943+00', '2a8b3703-9ebf-48de-a473-168f70196258', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-155", "number": 1}', NULL),
	(168, 167, 1, '2027-01-10 02:47:09.175559+00', '888f32be-963b-4099-b43e-9eb368b6fb4c', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-156", "number": 1}', NULL),
	(169, 168, 1, '2027-01-10 02:47:09.209898+00', '14ce5d3d-6db9-4424-a916-e305b9e4df5d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-157", "number": 1}', NULL),
	(170, 169, 1, '2027-01-10 02:47:09.232134+00', '7bde629e-02e5-4bf1-9b7c-ccf687f9171c', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-158", "number": 1}', NULL),
	(171, 170, 1, '2027-01-10 02:47:09.271662+00', 'a2e1716d-876b-4293-a95c-e5f2c53128d7', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-159", "number": 1}', NULL),
	(172, 171, 1, '2027-01-10 02:47:09.282571+00', '723ac66e-efec-4d5d-85df-d2e2f72cc601', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-160", "number": 1}', NULL),
	(173, 172, 1, '2027-01-10 02:47:09.292421+00', '1da7ca8d-411b-4dde-be0b-8380e9d0afe3', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-161", "number": 1}', NULL),
	(174, 173, 1, '2027-01-10 02:47:09.345129+00', '8cbe8fef-f075-44fc-8694-f60d04a5ebaf', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-162", "number": 1}', NULL),
	(175, 174, 1, '2027-01-10 02:47:09.361934+00', 'f8b1eb2c-9d77-4cc1-a340-cbca398b5bb8', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-163", "number": 1}', NULL),
	(176, 175, 1, '2027-01-10 02:47:09.382615+00', 'c0eb26b4-6cb4-41f7-8055-22e529be22eb', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-164", "number": 1}', NULL),
	(177, 176, 1, '2027-01-10 02:47:09.424439+00', 'dddff4c4-c756-4ac6-a51f-d70b6fd45a9b', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-165", "number": 1}', NULL),
	(178, 177, 1, '2027-01-10 02:47:09.428569+00', 'f8a02698-45aa-40af-98a7-154983624ff3', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-166", "number": 1}', NULL),
	(179, 178, 1, '2027-01-10 02:47:09.472539+00', '0aa6e14c-41e6-40e9-8a46-7bf4e5c7762a', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-167", "number": 1}', NULL),
	(180, 179, 1, '2027-01-10 02:47:09.492213+00', '0ac432d3-8db0-4d45-88d4-e62977791c20', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-168", "number": 1}', NULL),
	(181, 180, 1, '2027-01-10 02:47:09.510735+00', 'f5ac3023-3f14-4745-abaa-84f38770773c', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-169", "number": 1}', NULL),
	(182, 181, 1, '2027-01-10 02:47:09.545757+00', '67e0d973-be4f-44fc-862e-9a956a7df032', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-170", "number": 1}', NULL),
	(183, 182, 1, '2027-01-10 02:47:09.5544+00', 'ad0a7d37-cd81-4586-b08f-191139dab02a', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-171", "number": 1}', NULL),
	(184, 183, 1, '2027-01-10 02:47:09.564179+00', '4b8907a4-0986-4cbc-a417-cad6c13b5818', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-172", "number": 1}', NULL),
	(185, 184, 1, '2027-01-10 02:47:09.590487+00', '4c567f71-aff0-4272-8eeb-29fc4f8a13a9', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-173", "number": 1}', NULL),
	(186, 185, 1, '2027-01-10 02:47:09.63674+00', 'a80d8fc9-e45f-44df-adf1-07b20635b0d0', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-174", "number": 1}', NULL),
	(187, 186, 1, '2027-01-10 02:47:09.684163+00', '5ca59297-1c7c-47bd-975f-e6f6997e5fc7', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-175", "number": 1}', NULL),
	(188, 187, 1, '2027-01-10 02:47:09.693715+00', '98f6349a-1fed-4ac8-a0b8-9a43b00fc5ff', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-176", "number": 1}', NULL),
	(189, 188, 1, '2027-01-10 02:47:09.75318+00', 'b5756a3c-71bc-4dd9-8c68-4d3673c08a26', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-177", "number": 1}', NULL),
	(190, 189, 1, '2027-01-10 02:47:09.769776+00', '3dd58cfa-a3c5-4c8b-a632-a0d27a54b64c', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-178", "number": 1}', NULL),
	(191, 190, 1, '2027-01-10 02:47:09.834544+00', 'de2ca719-003f-4bd2-bfc5-0943095fa4c3', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-179", "number": 1}', NULL),
	(192, 191, 1, '2027-01-10 02:47:09.851462+00', '9e34d6ce-1293-47cb-aa60-f410cd13e5a8', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-180", "number": 1}', NULL),
	(193, 192, 1, '2027-01-10 02:47:09.877257+00', '072f4165-76c4-4ed2-a559-4e881574b485', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-181", "number": 1}', NULL),
	(194, 193, 1, '2027-01-10 02:47:09.891894+00', '3bf20b3a-c12c-4a0e-9186-b1dfd50283e5', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-182", "number": 1}', NULL),
	(195, 194, 1, '2027-01-10 02:47:09.911428+00', '0644ae84-62f4-43c7-b4ab-7417fbf246d2', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-183", "number": 1}', NULL),
	(196, 195, 1, '2027-01-10 02:47:09.937599+00', '5fa64553-8733-4160-b77f-b7b18b685ef8', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-184", "number": 1}', NULL),
	(197, 196, 1, '2027-01-10 02:47:09.948523+00', '28b35cb6-7061-4724-a2c2-63627ee87820', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-185", "number": 1}', NULL),
	(198, 197, 1, '2027-01-10 02:47:09.963689+00', 'ca78034b-f7e2-461d-ba2b-73450b708a77', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-186", "number": 1}', NULL),
	(199, 198, 1, '2027-01-10 02:47:09.989981+00', '7f928687-aa21-42e1-9e75-bcb46115d1c0', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-187", "number": 1}', NULL),
	(200, 199, 1, '2027-01-10 02:47:10.023029+00', '5b78e0d7-47e4-4dff-9f1e-f761db1df8b5', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-188", "number": 1}', NULL);
INSERT INTO fanout.event OVERRIDING SYSTEM VALUE VALUES
	(201, 200, 1, '2027-01-10 02:47:10.030675+00', '4fdfd4c1-aa8d-4964-bc7f-3467ac61c6df', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-189", "number": 1}', NULL),
	(202, 201, 1, '2027-01-10 02:47:10.037607+00', 'c4cb220a-25be-4b1b-8116-9ee4e1a9d9bb', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-190", "number": 1}', NULL),
	(203, 202, 1, '2027-01-10 02:47:10.056603+00', 'd9e79373-a2ef-4d51-8254-42c1095503b2', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-191", "number": 1}', NULL),
	(204, 203, 1, '2027-01-10 02:47:10.085229+00', '6422562b-0c50-4f39-a4b4-5fb6dd2afb9d', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-192", "number": 1}', NULL),
	(205, 204, 1, '2027-01-10 02:47:10.116414+00', '78575485-0284-4a84-9887-895902760075', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-193", "number": 1}', NULL),
	(206, 205, 1, '2027-01-10 02:47:10.118875+00', 'c1e382b6-e189-4ef1-9f25-39b89c2c996b', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-194", "number": 1}', NULL),
	(207, 206, 1, '2027-01-10 02:47:10.151183+00', '498eecf7-c380-4cfd-889b-584b9bb3f202', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-195", "number": 1}', NULL),
	(208, 207, 1, '2027-01-10 02:47:10.158072+00', '4ba0d15a-7949-4b38-ae3f-b222f5bbf4ab', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-196", "number": 1}', NULL),
	(209, 208, 1, '2027-01-10 02:47:10.195243+00', '380ffe6c-e124-4810-99ae-c12eefb50fd9', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-197", "number": 1}', NULL),
	(210, 209, 1, '2027-01-10 02:47:10.200178+00', '2936d47b-b533-4d31-b8c1-52f5e1ed584c', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-198", "number": 1}', NULL),
	(211, 210, 1, '2027-01-10 02:47:10.228861+00', 'fe478b26-a346-42cd-89db-a7925155d136', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-199", "number": 1}', NULL),
	(212, 211, 1, '2027-01-10 02:47:10.243282+00', '9e98816c-b399-41ef-9c68-d0e0a6d69b60', 31, NULL, false, 'loaf.ordered', '{6}', NULL, '{"id": "loaf-200", "number": 1}', NULL);

INSERT INTO fanout.failure VALUES
	(3, 0, '2027-01-10 02:47:09.642288+00', 'java.lang.IllegalStateException: ledger has failed
  at dev.fanout.spring.boot.upgrade.HotelApplication$Calls.recordOrFail(HotelApplication.java:65)
  at dev.fanout.spring.boot.upgrade.BakeryApplication$Ledger.open(BakeryApplication.java:56)
  at dev.fanout.spring.boot.upgrade.BakeryApplication$Ledger$$SpringCGLIB$$0.open(<generated>)', '2027-01-10 02:47:09.642288+00', 'OTHER', 6, 'account.opened', 1, '2027-01-10 02:47:16.436288+00', false, '2027-01-10 02:47:09.642288+00', NULL);

INSERT INTO fanout.flyway_schema_history VALUES
	(1, '1', 'outbox relay projections', 'SQL', 'V1__outbox_relay_projections.sql', -1062287801, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(2, '2', 'queues', 'SQL', 'V2__queues.sql', 941983931, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(3, '3', 'claims', 'SQL', 'V3__claims.sql', -1770697052, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(4, '4', 'rebuild', 'SQL', 'V4__rebuild.sql', 656627119, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(5, '5', 'views', 'SQL', 'V5__views.sql', 2059178500, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(6, '6', 'tenants', 'SQL', 'V6__tenants.sql', 1767814554, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(7, '7', 'rollup', 'SQL', 'V7__rollup.sql', 656444846, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(8, '8', 'restores', 'SQL', 'V8__restores.sql', 1970684062, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(9, '9', 'stable plans', 'SQL', 'V9__stable_plans.sql', -526636827, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(10, '10', 'timeline fallback', 'SQL', 'V10__timeline_fallback.sql', 1326766463, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(11, '11', 'cheap publication', 'SQL', 'V11__cheap_publication.sql', -1594617846, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(12, '12', 'emit', 'SQL', 'V12__emit.sql', -546696843, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(13, '13', 'erasure', 'SQL', 'V13__erasure.sql', -1180009506, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(14, '14', 'repartitioning', 'SQL', 'V14__repartitioning.sql', 1636713163, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(15, '15', 'operator requests', 'SQL', 'V15__operator_requests.sql', 423819539, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(16, '16', 'problems', 'SQL', 'V16__problems.sql', 1729250315, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(17, '17', 'incomplete stores', 'SQL', 'V17__incomplete_stores.sql', -1136856936, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(18, '18', 'erasure recipients', 'SQL', 'V18__erasure_recipients.sql', 1943371860, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(19, '19', 'scheduled retries', 'SQL', 'V19__scheduled_retries.sql', -1184526940, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(20, '20', 'required version', 'SQL', 'V20__required_version.sql', 395510697, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(21, '21', 'table sizes', 'SQL', 'V21__table_sizes.sql', -1226722414, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(22, '22', 'history policies', 'SQL', 'V22__history_policies.sql', -404060000, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(23, '23', 'documents', 'SQL', 'V23__documents.sql', 191688562, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(24, '24', 'audits', 'SQL', 'V24__audits.sql', -1006105979, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(25, '25', 'rate limits', 'SQL', 'V25__rate_limits.sql', -755537051, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(26, '26', 'timers', 'SQL', 'V26__timers.sql', 2048792531, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(27, '27', 'cheaper appends', 'SQL', 'V27__cheaper_appends.sql', -1699265659, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(28, '28', 'document changes', 'SQL', 'V28__document_changes.sql', -2083035057, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(29, '29', 'document loading', 'SQL', 'V29__document_loading.sql', 2095639194, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(30, '30', 'document refreshes', 'SQL', 'V30__document_refreshes.sql', 1997707909, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(31, '31', 'document versions', 'SQL', 'V31__document_versions.sql', 1660674936, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(32, '32', 'document triggers', 'SQL', 'V32__document_triggers.sql', 1181353968, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(33, '33', 'document watches', 'SQL', 'V33__document_watches.sql', 1694604601, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(34, '34', 'document sweeps', 'SQL', 'V34__document_sweeps.sql', -300126665, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(35, '35', 'accepted losses', 'SQL', 'V35__accepted_losses.sql', -942899463, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(36, '36', 'compacted streams', 'SQL', 'V36__compacted_streams.sql', 2103787686, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(37, '37', 'transient failures', 'SQL', 'V37__transient_failures.sql', -291228264, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(38, '38', 'replication and upgrades', 'SQL', 'V38__replication_and_upgrades.sql', 1162517902, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(39, '39', 'selective claims', 'SQL', 'V39__selective_claims.sql', -1440144486, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(40, '40', 'crash notes', 'SQL', 'V40__crash_notes.sql', -1379671276, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(41, '41', 'event discards', 'SQL', 'V41__event_discards.sql', -1060846564, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(42, '42', 'failure facts', 'SQL', 'V42__failure_facts.sql', 257070387, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(43, '43', 'ordered batches', 'SQL', 'V43__ordered_batches.sql', 1291572914, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(44, '44', 'sequence check', 'SQL', 'V44__sequence_check.sql', 2057976050, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(45, '45', 'pruning progress', 'SQL', 'V45__pruning_progress.sql', 2000349890, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(46, '46', 'read only replication', 'SQL', 'V46__read_only_replication.sql', -761245508, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(47, '47', 'included streams', 'SQL', 'V47__included_streams.sql', 1383665798, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(48, '48', 'paused instances', 'SQL', 'V48__paused_instances.sql', 1837851023, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(49, '49', 'immediate retries', 'SQL', 'V49__immediate_retries.sql', -1786508953, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(50, '50', 'item probes', 'SQL', 'V50__item_probes.sql', -1655744739, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(51, '51', 'failing instances', 'SQL', 'V51__failing_instances.sql', 2005203832, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(52, '52', 'pruned types', 'SQL', 'V52__pruned_types.sql', -1075373847, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(53, '53', 'event attempts', 'SQL', 'V53__event_attempts.sql', 1932235456, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(54, '54', 'drop behind', 'SQL', 'V54__drop_behind.sql', 1703503338, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(55, '55', 'kept history', 'SQL', 'V55__kept_history.sql', -1252227019, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(56, '56', 'ignored appends', 'SQL', 'V56__ignored_appends.sql', 575796324, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(57, '57', 'awaited filters', 'SQL', 'V57__awaited_filters.sql', -761466113, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(58, '58', 'instance copies', 'SQL', 'V58__instance_copies.sql', 531091082, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(59, '59', 'previous release only', 'SQL', 'V59__previous_release_only.sql', 379029354, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(60, '60', 'problem details', 'SQL', 'V60__problem_details.sql', 631086809, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(61, '61', 'undecided failures', 'SQL', 'V61__undecided_failures.sql', 1854585401, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(62, '62', 'filter retries', 'SQL', 'V62__filter_retries.sql', 183160489, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(63, '63', 'declared order', 'SQL', 'V63__declared_order.sql', -1039377119, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(64, '64', 'held entities', 'SQL', 'V64__held_entities.sql', -319113426, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(65, '65', 'erasure deletions', 'SQL', 'V65__erasure_deletions.sql', 1608514212, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(66, '66', 'withdrawals', 'SQL', 'V66__withdrawals.sql', -1664062378, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(67, '67', 'store owners', 'SQL', 'V67__store_owners.sql', 1148674215, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(68, '68', 'table copies', 'SQL', 'V68__table_copies.sql', -1884611033, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(69, '69', 'early retries', 'SQL', 'V69__early_retries.sql', 442120690, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(70, '70', 'moved children', 'SQL', 'V70__moved_children.sql', 705544447, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(71, '71', 'timer callers', 'SQL', 'V71__timer_callers.sql', 1082489728, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(72, '72', 'child settings', 'SQL', 'V72__child_settings.sql', 1200968761, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(73, '73', 'event outcomes', 'SQL', 'V73__event_outcomes.sql', 610554367, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(74, '74', 'cause codes', 'SQL', 'V74__cause_codes.sql', -897315502, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(75, '75', 'recovery costs', 'SQL', 'V75__recovery_costs.sql', -1689904978, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(76, '76', 'parked order', 'SQL', 'V76__parked_order.sql', -837373533, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(77, NULL, 'require version 76', 'SQL', 'V77__require_version_76.sql', -907984374, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(78, NULL, 'table switch', 'SQL', 'V78__table_switch.sql', -110736614, 'postgres', '2027-01-10 02:46:34.612496', 0, true),
	(79, NULL, 'claim holders', 'SQL', 'V79__claim_holders.sql', -205428924, 'postgres', '2027-01-10 02:46:34.612496', 0, true);

INSERT INTO fanout.frontier OVERRIDING SYSTEM VALUE VALUES
	(0, 1, 0, '{}', '{}', '2027-01-10 02:46:47.296901+00'),
	(0, 2, 2, '{}', '{}', '2027-01-10 02:46:47.430111+00'),
	(0, 3, 3, '{}', '{}', '2027-01-10 02:46:47.430111+00'),
	(0, 4, 3, '{}', '{}', '2027-01-10 02:46:55.394772+00'),
	(0, 5, 5, '{}', '{}', '2027-01-10 02:46:55.394772+00'),
	(0, 6, 5, '{}', '{}', '2027-01-10 02:46:56.247201+00'),
	(0, 7, 6, '{}', '{}', '2027-01-10 02:46:56.247201+00'),
	(0, 8, 6, '{}', '{}', '2027-01-10 02:47:02.727163+00'),
	(0, 9, 8, '{}', '{}', '2027-01-10 02:47:02.813898+00'),
	(0, 10, 10, '{}', '{}', '2027-01-10 02:47:02.813898+00'),
	(0, 11, 10, '{}', '{}', '2027-01-10 02:47:04.045915+00'),
	(0, 12, 12, '{}', '{}', '2027-01-10 02:47:04.045915+00'),
	(0, 13, 12, '{}', '{}', '2027-01-10 02:47:10.443869+00'),
	(0, 14, 212, '{}', '{}', '2027-01-10 02:47:10.443869+00');

INSERT INTO fanout.gate VALUES
	(3, 1, 1),
	(1, 1, 3),
	(2, 1, 3),
	(4, 1, 2),
	(5, 2, 2),
	(8, 1, 3),
	(9, 1, 3),
	(10, 1, 1),
	(11, 1, 1),
	(12, 1, 4),
	(13, 1, 4),
	(14, 1, 4),
	(15, 1, 4),
	(16, 1, 4),
	(17, 1, 4),
	(18, 1, 4),
	(19, 1, 4),
	(20, 1, 4),
	(21, 1, 4),
	(22, 1, 4),
	(23, 1, 4),
	(24, 1, 4),
	(25, 1, 4),
	(26, 1, 4),
	(27, 1, 4),
	(28, 1, 4),
	(29, 1, 4),
	(30, 1, 4),
	(31, 1, 4),
	(32, 1, 4),
	(33, 1, 4),
	(34, 1, 4),
	(35, 1, 4),
	(36, 1, 4),
	(37, 1, 4),
	(38, 1, 4),
	(39, 1, 4),
	(40, 1, 4),
	(41, 1, 4),
	(42, 1, 4),
	(43, 1, 4),
	(44, 1, 4),
	(45, 1, 4),
	(46, 1, 4),
	(47, 1, 4),
	(48, 1, 4),
	(49, 1, 4),
	(50, 1, 4),
	(51, 1, 4),
	(52, 1, 4),
	(53, 1, 4),
	(54, 1, 4),
	(55, 1, 4),
	(56, 1, 4),
	(57, 1, 4),
	(58, 1, 4),
	(59, 1, 4),
	(60, 1, 4),
	(61, 1, 4),
	(62, 1, 4),
	(63, 1, 4),
	(64, 1, 4),
	(65, 1, 4),
	(66, 1, 4),
	(67, 1, 4),
	(68, 1, 4),
	(69, 1, 4),
	(70, 1, 4),
	(71, 1, 4),
	(72, 1, 4),
	(73, 1, 4),
	(74, 1, 4),
	(75, 1, 4),
	(76, 1, 4),
	(77, 1, 4),
	(78, 1, 4),
	(79, 1, 4),
	(80, 1, 4),
	(81, 1, 4),
	(82, 1, 4),
	(83, 1, 4),
	(84, 1, 4),
	(85, 1, 4),
	(86, 1, 4),
	(87, 1, 4),
	(88, 1, 4),
	(89, 1, 4),
	(90, 1, 4),
	(91, 1, 4),
	(92, 1, 4),
	(93, 1, 4),
	(94, 1, 4),
	(95, 1, 4),
	(96, 1, 4),
	(97, 1, 4),
	(98, 1, 4),
	(99, 1, 4),
	(100, 1, 4),
	(101, 1, 4),
	(102, 1, 4);
INSERT INTO fanout.gate VALUES
	(103, 1, 4),
	(104, 1, 4),
	(105, 1, 4),
	(106, 1, 4),
	(107, 1, 4),
	(108, 1, 4),
	(109, 1, 4),
	(110, 1, 4),
	(111, 1, 4),
	(112, 1, 4),
	(113, 1, 4),
	(114, 1, 4),
	(115, 1, 4),
	(116, 1, 4),
	(117, 1, 4),
	(118, 1, 4),
	(119, 1, 4),
	(120, 1, 4),
	(121, 1, 4),
	(122, 1, 4),
	(123, 1, 4),
	(124, 1, 4),
	(125, 1, 4),
	(126, 1, 4),
	(127, 1, 4),
	(128, 1, 4),
	(129, 1, 4),
	(130, 1, 4),
	(131, 1, 4),
	(132, 1, 4),
	(133, 1, 4),
	(134, 1, 4),
	(135, 1, 4),
	(136, 1, 4),
	(137, 1, 4),
	(138, 1, 4),
	(139, 1, 4),
	(140, 1, 4),
	(141, 1, 4),
	(142, 1, 4),
	(143, 1, 4),
	(144, 1, 4),
	(145, 1, 4),
	(146, 1, 4),
	(147, 1, 4),
	(148, 1, 4),
	(149, 1, 4),
	(150, 1, 4),
	(151, 1, 4),
	(152, 1, 4),
	(153, 1, 4),
	(154, 1, 4),
	(155, 1, 4),
	(156, 1, 4),
	(157, 1, 4),
	(158, 1, 4),
	(159, 1, 4),
	(160, 1, 4),
	(161, 1, 4),
	(162, 1, 4),
	(163, 1, 4),
	(164, 1, 4),
	(165, 1, 4),
	(166, 1, 4),
	(167, 1, 4),
	(168, 1, 4),
	(169, 1, 4),
	(170, 1, 4),
	(171, 1, 4),
	(172, 1, 4),
	(173, 1, 4),
	(174, 1, 4),
	(175, 1, 4),
	(176, 1, 4),
	(177, 1, 4),
	(178, 1, 4),
	(179, 1, 4),
	(180, 1, 4),
	(181, 1, 4),
	(182, 1, 4),
	(183, 1, 4),
	(184, 1, 4),
	(185, 1, 4),
	(186, 1, 4),
	(187, 1, 4),
	(188, 1, 4),
	(189, 1, 4),
	(190, 1, 4),
	(191, 1, 4),
	(192, 1, 4),
	(193, 1, 4),
	(194, 1, 4),
	(195, 1, 4),
	(196, 1, 4),
	(197, 1, 4),
	(198, 1, 4),
	(199, 1, 4),
	(200, 1, 4),
	(201, 1, 4),
	(202, 1, 4);
INSERT INTO fanout.gate VALUES
	(203, 1, 4),
	(204, 1, 4),
	(205, 1, 4),
	(206, 1, 4),
	(207, 1, 4),
	(208, 1, 4),
	(209, 1, 4),
	(210, 1, 4),
	(211, 1, 4);

INSERT INTO fanout.incarnation VALUES
	(0, 7729003839676082416, 1, '2027-01-10 02:46:35.673375+00', 'created', 16384, 'fanout_test_61dec8622d1e454cb40e063b6d48c81c', 16535, 726, NULL);

INSERT INTO fanout.lease VALUES
	('child/cakes/0', 3, 3, false, 0, NULL, '{}'),
	('child/fanout-schedules/0', 3, 3, false, 0, NULL, '{}'),
	('child/ledger/0', 3, 3, false, 0, NULL, '{}'),
	('child/loaves/0', 3, 3, false, 0, NULL, '{}'),
	('lane/0', 3, 4, false, 0, NULL, '{}'),
	('retention', 3, 3, false, 0, NULL, '{}');

INSERT INTO fanout.log VALUES
	(1, 0, 0, 1, '2027-01-10 02:46:47.298777+00', NULL),
	(5, 0, 0, 1, '2027-01-10 02:46:47.298777+00', NULL),
	(4, 0, 0, 2, '2027-01-10 02:46:47.298777+00', NULL),
	(5, 0, 1, 2, '2027-01-10 02:46:47.298777+00', NULL),
	(2, 0, 0, 3, '2027-01-10 02:46:47.430672+00', NULL),
	(3, 0, 0, 4, '2027-01-10 02:46:55.396318+00', NULL),
	(3, 0, 1, 5, '2027-01-10 02:46:55.396318+00', NULL),
	(3, 0, 2, 6, '2027-01-10 02:46:56.247862+00', NULL),
	(1, 0, 1, 7, '2027-01-10 02:47:02.730808+00', NULL),
	(5, 0, 2, 7, '2027-01-10 02:47:02.730808+00', NULL),
	(4, 0, 1, 8, '2027-01-10 02:47:02.730808+00', NULL),
	(5, 0, 3, 8, '2027-01-10 02:47:02.730808+00', NULL),
	(1, 0, 2, 9, '2027-01-10 02:47:02.814393+00', NULL),
	(5, 0, 4, 9, '2027-01-10 02:47:02.814393+00', NULL),
	(4, 0, 2, 10, '2027-01-10 02:47:02.814393+00', NULL),
	(5, 0, 5, 10, '2027-01-10 02:47:02.814393+00', NULL),
	(2, 0, 1, 11, '2027-01-10 02:47:04.046422+00', NULL),
	(2, 0, 2, 12, '2027-01-10 02:47:04.046422+00', NULL),
	(6, 0, 0, 13, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 1, 14, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 2, 15, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 3, 16, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 4, 17, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 5, 18, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 6, 19, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 7, 20, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 8, 21, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 9, 22, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 10, 23, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 11, 24, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 12, 25, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 13, 26, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 14, 27, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 15, 28, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 16, 29, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 17, 30, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 18, 31, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 19, 32, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 20, 33, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 21, 34, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 22, 35, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 23, 36, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 24, 37, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 25, 38, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 26, 39, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 27, 40, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 28, 41, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 29, 42, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 30, 43, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 31, 44, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 32, 45, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 33, 46, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 34, 47, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 35, 48, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 36, 49, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 37, 50, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 38, 51, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 39, 52, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 40, 53, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 41, 54, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 42, 55, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 43, 56, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 44, 57, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 45, 58, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 46, 59, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 47, 60, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 48, 61, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 49, 62, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 50, 63, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 51, 64, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 52, 65, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 53, 66, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 54, 67, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 55, 68, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 56, 69, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 57, 70, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 58, 71, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 59, 72, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 60, 73, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 61, 74, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 62, 75, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 63, 76, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 64, 77, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 65, 78, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 66, 79, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 67, 80, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 68, 81, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 69, 82, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 70, 83, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 71, 84, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 72, 85, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 73, 86, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 74, 87, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 75, 88, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 76, 89, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 77, 90, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 78, 91, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 79, 92, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 80, 93, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 81, 94, '2027-01-10 02:47:10.447369+00', NULL);
INSERT INTO fanout.log VALUES
	(6, 0, 82, 95, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 83, 96, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 84, 97, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 85, 98, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 86, 99, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 87, 100, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 88, 101, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 89, 102, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 90, 103, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 91, 104, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 92, 105, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 93, 106, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 94, 107, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 95, 108, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 96, 109, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 97, 110, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 98, 111, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 99, 112, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 100, 113, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 101, 114, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 102, 115, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 103, 116, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 104, 117, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 105, 118, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 106, 119, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 107, 120, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 108, 121, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 109, 122, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 110, 123, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 111, 124, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 112, 125, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 113, 126, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 114, 127, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 115, 128, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 116, 129, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 117, 130, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 118, 131, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 119, 132, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 120, 133, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 121, 134, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 122, 135, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 123, 136, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 124, 137, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 125, 138, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 126, 139, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 127, 140, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 128, 141, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 129, 142, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 130, 143, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 131, 144, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 132, 145, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 133, 146, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 134, 147, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 135, 148, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 136, 149, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 137, 150, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 138, 151, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 139, 152, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 140, 153, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 141, 154, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 142, 155, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 143, 156, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 144, 157, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 145, 158, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 146, 159, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 147, 160, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 148, 161, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 149, 162, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 150, 163, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 151, 164, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 152, 165, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 153, 166, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 154, 167, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 155, 168, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 156, 169, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 157, 170, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 158, 171, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 159, 172, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 160, 173, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 161, 174, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 162, 175, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 163, 176, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 164, 177, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 165, 178, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 166, 179, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 167, 180, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 168, 181, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 169, 182, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 170, 183, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 171, 184, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 172, 185, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 173, 186, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 174, 187, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 175, 188, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 176, 189, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 177, 190, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 178, 191, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 179, 192, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 180, 193, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 181, 194, '2027-01-10 02:47:10.447369+00', NULL);
INSERT INTO fanout.log VALUES
	(6, 0, 182, 195, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 183, 196, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 184, 197, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 185, 198, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 186, 199, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 187, 200, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 188, 201, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 189, 202, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 190, 203, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 191, 204, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 192, 205, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 193, 206, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 194, 207, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 195, 208, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 196, 209, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 197, 210, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 198, 211, '2027-01-10 02:47:10.447369+00', NULL),
	(6, 0, 199, 212, '2027-01-10 02:47:10.447369+00', NULL);

INSERT INTO fanout.node OVERRIDING SYSTEM VALUE VALUES
	(3, 'node-c6906205340eb25', 5, '00:00:10', '{"#handler(cakes dd8fc10a36b6eb9c cbf29ce484222325 )","#handler(ledger 47f0e140af513bdf dd39741ab1d6824b )","#handler(loaves dd8fc10a36b6eb9c cbf29ce484222325 )","#handler-class(cakes 7d91e4ba1eb2c4d4)","#handler-class(ledger 517d8b8111e75135)","#handler-class(loaves 7d91e4ba1eb2c4d4)",#no-reset(ledger),"?cakes/b0347b3a0eeeab31({\"type\": [\"cake.ordered\"]})","?fanout-schedules/c4b3fe5f23aeafe9({\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"stocktake\"}]})","?fanout-schedules/f653138a798bf5cf({\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"newsletter\"}]})",?ledger(dd39741ab1d6824b),"?loaves/b0347b3a0eeeab31({\"type\": [\"loaf.ordered\"]})",cakes,fanout-schedules,ledger,loaves}', '2027-01-10 02:47:00.795703+00', 18726, '2027-01-10 02:47:00.841604+00', '{"2027-01-10 02:47:10.499525+00",NULL,NULL,NULL,NULL,NULL,NULL,NULL}', false, 79);

INSERT INTO fanout.problem VALUES
	('queue_items_stalled', 'fanout-schedules/stocktake', 'WARNING', 'java.lang.IllegalStateException: stocktake has failed', 'Fix the cause; the run is retried until the next one is due.', '2027-01-10 02:48:08.749649+00', NULL, NULL);

INSERT INTO fanout.queue OVERRIDING SYSTEM VALUE VALUES
	(1, 'cakes'),
	(2, 'loaves'),
	(3, 'fanout-schedules');

INSERT INTO fanout.queue_delivered VALUES
	(1, 3, 1, 0, 2, 0, 'default'),
	(3, 4, 1, 0, 3, 0, 'default'),
	(4, 5, 1, 1, 3, 0, 'default'),
	(4, 5, 2, 2, 3, 0, 'default'),
	(1, 10, 1, 1, 2, 0, 'default'),
	(1, 11, 1, 2, 2, 0, 'default'),
	(2, 12, 1, 0, 6, 0, 'default'),
	(2, 13, 1, 1, 6, 0, 'default'),
	(2, 14, 1, 2, 6, 0, 'default'),
	(2, 15, 1, 3, 6, 0, 'default'),
	(2, 16, 1, 4, 6, 0, 'default'),
	(2, 17, 1, 5, 6, 0, 'default'),
	(2, 18, 1, 6, 6, 0, 'default'),
	(2, 19, 1, 7, 6, 0, 'default'),
	(2, 20, 1, 8, 6, 0, 'default'),
	(2, 21, 1, 9, 6, 0, 'default'),
	(2, 22, 1, 10, 6, 0, 'default'),
	(2, 23, 1, 11, 6, 0, 'default'),
	(2, 24, 1, 12, 6, 0, 'default'),
	(2, 25, 1, 13, 6, 0, 'default'),
	(2, 26, 1, 14, 6, 0, 'default'),
	(2, 27, 1, 15, 6, 0, 'default'),
	(2, 28, 1, 16, 6, 0, 'default'),
	(2, 29, 1, 17, 6, 0, 'default'),
	(2, 30, 1, 18, 6, 0, 'default'),
	(2, 31, 1, 19, 6, 0, 'default'),
	(2, 32, 1, 20, 6, 0, 'default'),
	(2, 33, 1, 21, 6, 0, 'default'),
	(2, 34, 1, 22, 6, 0, 'default'),
	(2, 35, 1, 23, 6, 0, 'default'),
	(2, 36, 1, 24, 6, 0, 'default'),
	(2, 37, 1, 25, 6, 0, 'default'),
	(2, 38, 1, 26, 6, 0, 'default'),
	(2, 39, 1, 27, 6, 0, 'default'),
	(2, 40, 1, 28, 6, 0, 'default'),
	(2, 41, 1, 29, 6, 0, 'default'),
	(2, 42, 1, 30, 6, 0, 'default'),
	(2, 43, 1, 31, 6, 0, 'default'),
	(2, 44, 1, 32, 6, 0, 'default'),
	(2, 45, 1, 33, 6, 0, 'default'),
	(2, 46, 1, 34, 6, 0, 'default'),
	(2, 47, 1, 35, 6, 0, 'default'),
	(2, 48, 1, 36, 6, 0, 'default'),
	(2, 49, 1, 37, 6, 0, 'default'),
	(2, 50, 1, 38, 6, 0, 'default'),
	(2, 51, 1, 39, 6, 0, 'default'),
	(2, 52, 1, 40, 6, 0, 'default'),
	(2, 53, 1, 41, 6, 0, 'default'),
	(2, 54, 1, 42, 6, 0, 'default'),
	(2, 55, 1, 43, 6, 0, 'default'),
	(2, 56, 1, 44, 6, 0, 'default'),
	(2, 57, 1, 45, 6, 0, 'default'),
	(2, 58, 1, 46, 6, 0, 'default'),
	(2, 59, 1, 47, 6, 0, 'default'),
	(2, 60, 1, 48, 6, 0, 'default'),
	(2, 61, 1, 49, 6, 0, 'default'),
	(2, 62, 1, 50, 6, 0, 'default'),
	(2, 63, 1, 51, 6, 0, 'default'),
	(2, 64, 1, 52, 6, 0, 'default'),
	(2, 65, 1, 53, 6, 0, 'default'),
	(2, 66, 1, 54, 6, 0, 'default'),
	(2, 67, 1, 55, 6, 0, 'default'),
	(2, 68, 1, 56, 6, 0, 'default'),
	(2, 69, 1, 57, 6, 0, 'default'),
	(2, 70, 1, 58, 6, 0, 'default'),
	(2, 71, 1, 59, 6, 0, 'default'),
	(2, 72, 1, 60, 6, 0, 'default'),
	(2, 73, 1, 61, 6, 0, 'default'),
	(2, 74, 1, 62, 6, 0, 'default'),
	(2, 75, 1, 63, 6, 0, 'default'),
	(2, 76, 1, 64, 6, 0, 'default'),
	(2, 77, 1, 65, 6, 0, 'default'),
	(2, 78, 1, 66, 6, 0, 'default'),
	(2, 79, 1, 67, 6, 0, 'default'),
	(2, 80, 1, 68, 6, 0, 'default'),
	(2, 81, 1, 69, 6, 0, 'default'),
	(2, 82, 1, 70, 6, 0, 'default'),
	(2, 83, 1, 71, 6, 0, 'default'),
	(2, 84, 1, 72, 6, 0, 'default'),
	(2, 85, 1, 73, 6, 0, 'default'),
	(2, 86, 1, 74, 6, 0, 'default'),
	(2, 87, 1, 75, 6, 0, 'default'),
	(2, 88, 1, 76, 6, 0, 'default'),
	(2, 89, 1, 77, 6, 0, 'default'),
	(2, 90, 1, 78, 6, 0, 'default'),
	(2, 91, 1, 79, 6, 0, 'default'),
	(2, 92, 1, 80, 6, 0, 'default'),
	(2, 93, 1, 81, 6, 0, 'default'),
	(2, 94, 1, 82, 6, 0, 'default'),
	(2, 95, 1, 83, 6, 0, 'default'),
	(2, 96, 1, 84, 6, 0, 'default'),
	(2, 97, 1, 85, 6, 0, 'default'),
	(2, 98, 1, 86, 6, 0, 'default'),
	(2, 99, 1, 87, 6, 0, 'default'),
	(2, 100, 1, 88, 6, 0, 'default'),
	(2, 101, 1, 89, 6, 0, 'default'),
	(2, 102, 1, 90, 6, 0, 'default'),
	(2, 103, 1, 91, 6, 0, 'default'),
	(2, 104, 1, 92, 6, 0, 'default'),
	(2, 105, 1, 93, 6, 0, 'default');
INSERT INTO fanout.queue_delivered VALUES
	(2, 106, 1, 94, 6, 0, 'default'),
	(2, 107, 1, 95, 6, 0, 'default'),
	(2, 108, 1, 96, 6, 0, 'default'),
	(2, 109, 1, 97, 6, 0, 'default'),
	(2, 110, 1, 98, 6, 0, 'default'),
	(2, 111, 1, 99, 6, 0, 'default'),
	(2, 112, 1, 100, 6, 0, 'default'),
	(2, 113, 1, 101, 6, 0, 'default'),
	(2, 114, 1, 102, 6, 0, 'default'),
	(2, 115, 1, 103, 6, 0, 'default'),
	(2, 116, 1, 104, 6, 0, 'default'),
	(2, 117, 1, 105, 6, 0, 'default'),
	(2, 118, 1, 106, 6, 0, 'default'),
	(2, 119, 1, 107, 6, 0, 'default'),
	(2, 120, 1, 108, 6, 0, 'default'),
	(2, 121, 1, 109, 6, 0, 'default'),
	(2, 122, 1, 110, 6, 0, 'default'),
	(2, 123, 1, 111, 6, 0, 'default'),
	(2, 124, 1, 112, 6, 0, 'default'),
	(2, 125, 1, 113, 6, 0, 'default'),
	(2, 126, 1, 114, 6, 0, 'default'),
	(2, 127, 1, 115, 6, 0, 'default'),
	(2, 128, 1, 116, 6, 0, 'default'),
	(2, 129, 1, 117, 6, 0, 'default'),
	(2, 130, 1, 118, 6, 0, 'default'),
	(2, 131, 1, 119, 6, 0, 'default'),
	(2, 132, 1, 120, 6, 0, 'default'),
	(2, 133, 1, 121, 6, 0, 'default'),
	(2, 134, 1, 122, 6, 0, 'default'),
	(2, 135, 1, 123, 6, 0, 'default'),
	(2, 136, 1, 124, 6, 0, 'default'),
	(2, 137, 1, 125, 6, 0, 'default'),
	(2, 138, 1, 126, 6, 0, 'default'),
	(2, 139, 1, 127, 6, 0, 'default'),
	(2, 140, 1, 128, 6, 0, 'default'),
	(2, 141, 1, 129, 6, 0, 'default'),
	(2, 142, 1, 130, 6, 0, 'default'),
	(2, 143, 1, 131, 6, 0, 'default'),
	(2, 144, 1, 132, 6, 0, 'default'),
	(2, 145, 1, 133, 6, 0, 'default'),
	(2, 146, 1, 134, 6, 0, 'default'),
	(2, 147, 1, 135, 6, 0, 'default'),
	(2, 148, 1, 136, 6, 0, 'default'),
	(2, 149, 1, 137, 6, 0, 'default'),
	(2, 150, 1, 138, 6, 0, 'default'),
	(2, 151, 1, 139, 6, 0, 'default'),
	(2, 152, 1, 140, 6, 0, 'default'),
	(2, 153, 1, 141, 6, 0, 'default'),
	(2, 154, 1, 142, 6, 0, 'default'),
	(2, 155, 1, 143, 6, 0, 'default'),
	(2, 156, 1, 144, 6, 0, 'default'),
	(2, 157, 1, 145, 6, 0, 'default'),
	(2, 158, 1, 146, 6, 0, 'default'),
	(2, 159, 1, 147, 6, 0, 'default'),
	(2, 160, 1, 148, 6, 0, 'default'),
	(2, 161, 1, 149, 6, 0, 'default'),
	(2, 162, 1, 150, 6, 0, 'default'),
	(2, 163, 1, 151, 6, 0, 'default'),
	(2, 164, 1, 152, 6, 0, 'default'),
	(2, 165, 1, 153, 6, 0, 'default'),
	(2, 166, 1, 154, 6, 0, 'default'),
	(2, 167, 1, 155, 6, 0, 'default'),
	(2, 168, 1, 156, 6, 0, 'default'),
	(2, 169, 1, 157, 6, 0, 'default'),
	(2, 170, 1, 158, 6, 0, 'default'),
	(2, 171, 1, 159, 6, 0, 'default'),
	(2, 172, 1, 160, 6, 0, 'default'),
	(2, 173, 1, 161, 6, 0, 'default'),
	(2, 174, 1, 162, 6, 0, 'default'),
	(2, 175, 1, 163, 6, 0, 'default'),
	(2, 176, 1, 164, 6, 0, 'default'),
	(2, 177, 1, 165, 6, 0, 'default'),
	(2, 178, 1, 166, 6, 0, 'default'),
	(2, 179, 1, 167, 6, 0, 'default'),
	(2, 180, 1, 168, 6, 0, 'default'),
	(2, 181, 1, 169, 6, 0, 'default'),
	(2, 182, 1, 170, 6, 0, 'default'),
	(2, 183, 1, 171, 6, 0, 'default'),
	(2, 184, 1, 172, 6, 0, 'default'),
	(2, 185, 1, 173, 6, 0, 'default'),
	(2, 186, 1, 174, 6, 0, 'default'),
	(2, 187, 1, 175, 6, 0, 'default'),
	(2, 188, 1, 176, 6, 0, 'default'),
	(2, 189, 1, 177, 6, 0, 'default'),
	(2, 190, 1, 178, 6, 0, 'default'),
	(2, 191, 1, 179, 6, 0, 'default'),
	(2, 192, 1, 180, 6, 0, 'default'),
	(2, 193, 1, 181, 6, 0, 'default'),
	(2, 194, 1, 182, 6, 0, 'default'),
	(2, 195, 1, 183, 6, 0, 'default'),
	(2, 196, 1, 184, 6, 0, 'default'),
	(2, 197, 1, 185, 6, 0, 'default'),
	(2, 198, 1, 186, 6, 0, 'default'),
	(2, 199, 1, 187, 6, 0, 'default'),
	(2, 200, 1, 188, 6, 0, 'default'),
	(2, 201, 1, 189, 6, 0, 'default'),
	(2, 202, 1, 190, 6, 0, 'default'),
	(2, 203, 1, 191, 6, 0, 'default'),
	(2, 204, 1, 192, 6, 0, 'default'),
	(2, 205, 1, 193, 6, 0, 'default');
INSERT INTO fanout.queue_delivered VALUES
	(2, 206, 1, 194, 6, 0, 'default'),
	(2, 207, 1, 195, 6, 0, 'default'),
	(2, 208, 1, 196, 6, 0, 'default'),
	(2, 209, 1, 197, 6, 0, 'default'),
	(2, 210, 1, 198, 6, 0, 'default'),
	(2, 211, 1, 199, 6, 0, 'default');

INSERT INTO fanout.queue_flight VALUES
	(3, 0, 0, '{}', '{}', NULL),
	(4, 1, 3, '{3}', '{"2027-01-10 02:47:25.609928+00"}', '{6605241570181902337}'),
	(1, 2, 5, '{5,6}', '{"2027-01-10 02:47:34.344013+00"}', '{424605749121148936}'),
	(2, 3, 11, '{11,12,13}', '{"2027-01-10 02:47:41.041428+00"}', '{-6368964039231558655}');

INSERT INTO fanout.queue_held VALUES
	(1, 5, 10, 1, '2027-01-10 02:47:04.299996+00', '2027-01-10 02:47:04.528414+00', NULL, 1, 1, 'DEAD', 'default', 'java.lang.IllegalStateException: cakes has failed
  at dev.fanout.spring.boot.upgrade.HotelApplication$Calls.recordOrFail(HotelApplication.java:65)
  at dev.fanout.spring.boot.upgrade.BakeryApplication$Jobs.decorate(BakeryApplication.java:77)', 0, NULL, NULL, NULL, NULL, false, NULL, NULL, NULL, NULL),
	(4, 4, 5, 2, '2027-01-10 02:46:56.294994+00', '2027-01-10 02:47:08.819706+00', '2027-01-10 02:47:16.568747+00', 4, 0, 'WAITING', 'default', 'java.lang.IllegalStateException: stocktake has failed
  at dev.fanout.spring.boot.upgrade.BakeryApplication$Routines.count(BakeryApplication.java:87)', 0, NULL, NULL, NULL, NULL, false, NULL, NULL, NULL, false);

INSERT INTO fanout.queue_instance OVERRIDING SYSTEM VALUE VALUES
	(1, 1, 0, 0, '2027-01-10 02:46:39.924152+00', NULL, 1, 10000, 2147483647, false, 'FIFO', 'default', 'default', '{"type": ["cake.ordered"]}', NULL, NULL, false, NULL, '{"{\"type\": [\"cake.ordered\"]}","{\"type\": [\"cake.ordered\"]}"}', '{"{\"type\": [\"cake.ordered\"]}"}', true),
	(2, 2, 0, 0, '2027-01-10 02:46:40.240331+00', NULL, 2, 10000, 2147483647, false, 'FIFO', 'default', 'default', '{"type": ["loaf.ordered"]}', NULL, NULL, false, NULL, '{"{\"type\": [\"loaf.ordered\"]}","{\"type\": [\"loaf.ordered\"]}"}', '{"{\"type\": [\"loaf.ordered\"]}"}', true),
	(3, 3, 0, 0, '2027-01-10 02:46:43.053022+00', NULL, 3, 1, 2147483647, false, 'FIFO', 'default', 'newsletter', '{"type": ["fanout-schedule.due", "fanout-schedule.requested"], "where": [{"path": "payload.name", "equals": "newsletter"}]}', NULL, NULL, true, NULL, '{"{\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"newsletter\"}]}","{\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"newsletter\"}]}"}', '{"{\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"newsletter\"}]}"}', false),
	(4, 4, 0, 0, '2027-01-10 02:46:45.425838+00', NULL, 3, 1, 2147483647, false, 'FIFO', 'default', 'stocktake', '{"type": ["fanout-schedule.due", "fanout-schedule.requested"], "where": [{"path": "payload.name", "equals": "stocktake"}]}', NULL, NULL, false, '2027-01-10 02:47:02.349334+00', '{"{\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"stocktake\"}]}","{\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"stocktake\"}]}"}', '{"{\"type\": [\"fanout-schedule.due\", \"fanout-schedule.requested\"], \"where\": [{\"path\": \"payload.name\", \"equals\": \"stocktake\"}]}"}', false);

INSERT INTO fanout.queue_item OVERRIDING SYSTEM VALUE VALUES
	(3, 2, 4, 1, '2027-01-10 02:46:55.579754+00', 'default'),
	(1, 6, 11, 1, '2027-01-10 02:47:04.300112+00', 'default'),
	(2, 11, 16, 1, '2027-01-10 02:47:10.80359+00', 'default'),
	(2, 12, 17, 1, '2027-01-10 02:47:10.803598+00', 'default'),
	(2, 13, 18, 1, '2027-01-10 02:47:10.803603+00', 'default'),
	(2, 14, 19, 1, '2027-01-10 02:47:10.803609+00', 'default'),
	(2, 15, 20, 1, '2027-01-10 02:47:10.803614+00', 'default'),
	(2, 16, 21, 1, '2027-01-10 02:47:10.80362+00', 'default'),
	(2, 17, 22, 1, '2027-01-10 02:47:10.803625+00', 'default'),
	(2, 18, 23, 1, '2027-01-10 02:47:10.80363+00', 'default'),
	(2, 19, 24, 1, '2027-01-10 02:47:10.803636+00', 'default'),
	(2, 20, 25, 1, '2027-01-10 02:47:10.803641+00', 'default'),
	(2, 21, 26, 1, '2027-01-10 02:47:10.803646+00', 'default'),
	(2, 22, 27, 1, '2027-01-10 02:47:10.803652+00', 'default'),
	(2, 23, 28, 1, '2027-01-10 02:47:10.803657+00', 'default'),
	(2, 24, 29, 1, '2027-01-10 02:47:10.803662+00', 'default'),
	(2, 25, 30, 1, '2027-01-10 02:47:10.803668+00', 'default'),
	(2, 26, 31, 1, '2027-01-10 02:47:10.803673+00', 'default'),
	(2, 27, 32, 1, '2027-01-10 02:47:10.803678+00', 'default'),
	(2, 28, 33, 1, '2027-01-10 02:47:10.803684+00', 'default'),
	(2, 29, 34, 1, '2027-01-10 02:47:10.803692+00', 'default'),
	(2, 30, 35, 1, '2027-01-10 02:47:10.803698+00', 'default'),
	(2, 31, 36, 1, '2027-01-10 02:47:10.803703+00', 'default'),
	(2, 32, 37, 1, '2027-01-10 02:47:10.803709+00', 'default'),
	(2, 33, 38, 1, '2027-01-10 02:47:10.803714+00', 'default'),
	(2, 34, 39, 1, '2027-01-10 02:47:10.80372+00', 'default'),
	(2, 35, 40, 1, '2027-01-10 02:47:10.803731+00', 'default'),
	(2, 36, 41, 1, '2027-01-10 02:47:10.803738+00', 'default'),
	(2, 37, 42, 1, '2027-01-10 02:47:10.803743+00', 'default'),
	(2, 38, 43, 1, '2027-01-10 02:47:10.803749+00', 'default'),
	(2, 39, 44, 1, '2027-01-10 02:47:10.803754+00', 'default'),
	(2, 40, 45, 1, '2027-01-10 02:47:10.80376+00', 'default'),
	(2, 41, 46, 1, '2027-01-10 02:47:10.803765+00', 'default'),
	(2, 42, 47, 1, '2027-01-10 02:47:10.803771+00', 'default'),
	(2, 43, 48, 1, '2027-01-10 02:47:10.803777+00', 'default'),
	(2, 44, 49, 1, '2027-01-10 02:47:10.810259+00', 'default'),
	(2, 45, 50, 1, '2027-01-10 02:47:10.810359+00', 'default'),
	(2, 46, 51, 1, '2027-01-10 02:47:10.810367+00', 'default'),
	(2, 47, 52, 1, '2027-01-10 02:47:10.810373+00', 'default'),
	(2, 48, 53, 1, '2027-01-10 02:47:10.810379+00', 'default'),
	(2, 49, 54, 1, '2027-01-10 02:47:10.810385+00', 'default'),
	(2, 50, 55, 1, '2027-01-10 02:47:10.81039+00', 'default'),
	(2, 51, 56, 1, '2027-01-10 02:47:10.810396+00', 'default'),
	(2, 52, 57, 1, '2027-01-10 02:47:10.810401+00', 'default'),
	(2, 53, 58, 1, '2027-01-10 02:47:10.810407+00', 'default'),
	(2, 54, 59, 1, '2027-01-10 02:47:10.810412+00', 'default'),
	(2, 55, 60, 1, '2027-01-10 02:47:10.810418+00', 'default'),
	(2, 56, 61, 1, '2027-01-10 02:47:10.810423+00', 'default'),
	(2, 57, 62, 1, '2027-01-10 02:47:10.810429+00', 'default'),
	(2, 58, 63, 1, '2027-01-10 02:47:10.810434+00', 'default'),
	(2, 59, 64, 1, '2027-01-10 02:47:10.81044+00', 'default'),
	(2, 60, 65, 1, '2027-01-10 02:47:10.810446+00', 'default'),
	(2, 61, 66, 1, '2027-01-10 02:47:10.810451+00', 'default'),
	(2, 62, 67, 1, '2027-01-10 02:47:10.81046+00', 'default'),
	(2, 63, 68, 1, '2027-01-10 02:47:10.810465+00', 'default'),
	(2, 64, 69, 1, '2027-01-10 02:47:10.810471+00', 'default'),
	(2, 65, 70, 1, '2027-01-10 02:47:10.810477+00', 'default'),
	(2, 66, 71, 1, '2027-01-10 02:47:10.810482+00', 'default'),
	(2, 67, 72, 1, '2027-01-10 02:47:10.810488+00', 'default'),
	(2, 68, 73, 1, '2027-01-10 02:47:10.810494+00', 'default'),
	(2, 69, 74, 1, '2027-01-10 02:47:10.8105+00', 'default'),
	(2, 70, 75, 1, '2027-01-10 02:47:10.810505+00', 'default'),
	(2, 71, 76, 1, '2027-01-10 02:47:10.810511+00', 'default'),
	(2, 72, 77, 1, '2027-01-10 02:47:10.810516+00', 'default'),
	(2, 73, 78, 1, '2027-01-10 02:47:10.810521+00', 'default'),
	(2, 74, 79, 1, '2027-01-10 02:47:10.810527+00', 'default'),
	(2, 75, 80, 1, '2027-01-10 02:47:10.810532+00', 'default'),
	(2, 76, 81, 1, '2027-01-10 02:47:10.810538+00', 'default'),
	(2, 77, 82, 1, '2027-01-10 02:47:10.810543+00', 'default'),
	(2, 78, 83, 1, '2027-01-10 02:47:10.810548+00', 'default'),
	(2, 79, 84, 1, '2027-01-10 02:47:10.810556+00', 'default'),
	(2, 80, 85, 1, '2027-01-10 02:47:10.810562+00', 'default'),
	(2, 81, 86, 1, '2027-01-10 02:47:10.810568+00', 'default'),
	(2, 82, 87, 1, '2027-01-10 02:47:10.810573+00', 'default'),
	(2, 83, 88, 1, '2027-01-10 02:47:10.810579+00', 'default'),
	(2, 84, 89, 1, '2027-01-10 02:47:10.810584+00', 'default'),
	(2, 85, 90, 1, '2027-01-10 02:47:10.810589+00', 'default'),
	(2, 86, 91, 1, '2027-01-10 02:47:10.810594+00', 'default'),
	(2, 87, 92, 1, '2027-01-10 02:47:10.810601+00', 'default'),
	(2, 88, 93, 1, '2027-01-10 02:47:10.810605+00', 'default'),
	(2, 89, 94, 1, '2027-01-10 02:47:10.810609+00', 'default'),
	(2, 90, 95, 1, '2027-01-10 02:47:10.810614+00', 'default'),
	(2, 91, 96, 1, '2027-01-10 02:47:10.810618+00', 'default'),
	(2, 92, 97, 1, '2027-01-10 02:47:10.810623+00', 'default'),
	(2, 93, 98, 1, '2027-01-10 02:47:10.810628+00', 'default'),
	(2, 94, 99, 1, '2027-01-10 02:47:10.810632+00', 'default'),
	(2, 95, 100, 1, '2027-01-10 02:47:10.810637+00', 'default'),
	(2, 96, 101, 1, '2027-01-10 02:47:10.810644+00', 'default'),
	(2, 97, 102, 1, '2027-01-10 02:47:10.810649+00', 'default'),
	(2, 98, 103, 1, '2027-01-10 02:47:10.810653+00', 'default'),
	(2, 99, 104, 1, '2027-01-10 02:47:10.810658+00', 'default'),
	(2, 100, 105, 1, '2027-01-10 02:47:10.810663+00', 'default'),
	(2, 101, 106, 1, '2027-01-10 02:47:10.810668+00', 'default'),
	(2, 102, 107, 1, '2027-01-10 02:47:10.810673+00', 'default'),
	(2, 103, 108, 1, '2027-01-10 02:47:10.810677+00', 'default'),
	(2, 104, 109, 1, '2027-01-10 02:47:10.810682+00', 'default'),
	(2, 105, 110, 1, '2027-01-10 02:47:10.810687+00', 'default'),
	(2, 106, 111, 1, '2027-01-10 02:47:10.810691+00', 'default'),
	(2, 107, 112, 1, '2027-01-10 02:47:10.810696+00', 'default'),
	(2, 108, 113, 1, '2027-01-10 02:47:10.810701+00', 'default');
INSERT INTO fanout.queue_item OVERRIDING SYSTEM VALUE VALUES
	(2, 109, 114, 1, '2027-01-10 02:47:10.810865+00', 'default'),
	(2, 110, 115, 1, '2027-01-10 02:47:10.810871+00', 'default'),
	(2, 111, 116, 1, '2027-01-10 02:47:10.810876+00', 'default'),
	(2, 112, 117, 1, '2027-01-10 02:47:10.810883+00', 'default'),
	(2, 113, 118, 1, '2027-01-10 02:47:10.810888+00', 'default'),
	(2, 114, 119, 1, '2027-01-10 02:47:10.810893+00', 'default'),
	(2, 115, 120, 1, '2027-01-10 02:47:10.810897+00', 'default'),
	(2, 116, 121, 1, '2027-01-10 02:47:10.810902+00', 'default'),
	(2, 117, 122, 1, '2027-01-10 02:47:10.810906+00', 'default'),
	(2, 118, 123, 1, '2027-01-10 02:47:10.810911+00', 'default'),
	(2, 119, 124, 1, '2027-01-10 02:47:10.810915+00', 'default'),
	(2, 120, 125, 1, '2027-01-10 02:47:10.81092+00', 'default'),
	(2, 121, 126, 1, '2027-01-10 02:47:10.810924+00', 'default'),
	(2, 122, 127, 1, '2027-01-10 02:47:10.810929+00', 'default'),
	(2, 123, 128, 1, '2027-01-10 02:47:10.810934+00', 'default'),
	(2, 124, 129, 1, '2027-01-10 02:47:10.810938+00', 'default'),
	(2, 125, 130, 1, '2027-01-10 02:47:10.810943+00', 'default'),
	(2, 126, 131, 1, '2027-01-10 02:47:10.810947+00', 'default'),
	(2, 127, 132, 1, '2027-01-10 02:47:10.810952+00', 'default'),
	(2, 128, 133, 1, '2027-01-10 02:47:10.810957+00', 'default'),
	(2, 129, 134, 1, '2027-01-10 02:47:10.810963+00', 'default'),
	(2, 130, 135, 1, '2027-01-10 02:47:10.810968+00', 'default'),
	(2, 131, 136, 1, '2027-01-10 02:47:10.810973+00', 'default'),
	(2, 132, 137, 1, '2027-01-10 02:47:10.810978+00', 'default'),
	(2, 133, 138, 1, '2027-01-10 02:47:10.810982+00', 'default'),
	(2, 134, 139, 1, '2027-01-10 02:47:10.810987+00', 'default'),
	(2, 135, 140, 1, '2027-01-10 02:47:10.810992+00', 'default'),
	(2, 136, 141, 1, '2027-01-10 02:47:10.810996+00', 'default'),
	(2, 137, 142, 1, '2027-01-10 02:47:10.811+00', 'default'),
	(2, 138, 143, 1, '2027-01-10 02:47:10.811005+00', 'default'),
	(2, 139, 144, 1, '2027-01-10 02:47:10.811009+00', 'default'),
	(2, 140, 145, 1, '2027-01-10 02:47:10.811014+00', 'default'),
	(2, 141, 146, 1, '2027-01-10 02:47:10.811018+00', 'default'),
	(2, 142, 147, 1, '2027-01-10 02:47:10.811022+00', 'default'),
	(2, 143, 148, 1, '2027-01-10 02:47:10.811027+00', 'default'),
	(2, 144, 149, 1, '2027-01-10 02:47:10.811032+00', 'default'),
	(2, 145, 150, 1, '2027-01-10 02:47:10.811036+00', 'default'),
	(2, 146, 151, 1, '2027-01-10 02:47:10.811043+00', 'default'),
	(2, 147, 152, 1, '2027-01-10 02:47:10.811048+00', 'default'),
	(2, 148, 153, 1, '2027-01-10 02:47:10.811052+00', 'default'),
	(2, 149, 154, 1, '2027-01-10 02:47:10.811057+00', 'default'),
	(2, 150, 155, 1, '2027-01-10 02:47:10.811062+00', 'default'),
	(2, 151, 156, 1, '2027-01-10 02:47:10.811066+00', 'default'),
	(2, 152, 157, 1, '2027-01-10 02:47:10.81107+00', 'default'),
	(2, 153, 158, 1, '2027-01-10 02:47:10.811075+00', 'default'),
	(2, 154, 159, 1, '2027-01-10 02:47:10.811079+00', 'default'),
	(2, 155, 160, 1, '2027-01-10 02:47:10.811084+00', 'default'),
	(2, 156, 161, 1, '2027-01-10 02:47:10.811089+00', 'default'),
	(2, 157, 162, 1, '2027-01-10 02:47:10.811094+00', 'default'),
	(2, 158, 163, 1, '2027-01-10 02:47:10.811114+00', 'default'),
	(2, 159, 164, 1, '2027-01-10 02:47:10.811119+00', 'default'),
	(2, 160, 165, 1, '2027-01-10 02:47:10.811124+00', 'default'),
	(2, 161, 166, 1, '2027-01-10 02:47:10.811129+00', 'default'),
	(2, 162, 167, 1, '2027-01-10 02:47:10.811134+00', 'default'),
	(2, 163, 168, 1, '2027-01-10 02:47:10.811142+00', 'default'),
	(2, 164, 169, 1, '2027-01-10 02:47:10.811147+00', 'default'),
	(2, 165, 170, 1, '2027-01-10 02:47:10.811152+00', 'default'),
	(2, 166, 171, 1, '2027-01-10 02:47:10.811157+00', 'default'),
	(2, 167, 172, 1, '2027-01-10 02:47:10.811162+00', 'default'),
	(2, 168, 173, 1, '2027-01-10 02:47:10.811167+00', 'default'),
	(2, 169, 174, 1, '2027-01-10 02:47:10.811172+00', 'default'),
	(2, 170, 175, 1, '2027-01-10 02:47:10.811177+00', 'default'),
	(2, 171, 176, 1, '2027-01-10 02:47:10.811182+00', 'default'),
	(2, 172, 177, 1, '2027-01-10 02:47:10.811187+00', 'default'),
	(2, 173, 178, 1, '2027-01-10 02:47:10.811192+00', 'default'),
	(2, 174, 179, 1, '2027-01-10 02:47:10.811197+00', 'default'),
	(2, 175, 180, 1, '2027-01-10 02:47:10.811202+00', 'default'),
	(2, 176, 181, 1, '2027-01-10 02:47:10.811207+00', 'default'),
	(2, 177, 182, 1, '2027-01-10 02:47:10.811212+00', 'default'),
	(2, 178, 183, 1, '2027-01-10 02:47:10.811216+00', 'default'),
	(2, 179, 184, 1, '2027-01-10 02:47:10.81122+00', 'default'),
	(2, 180, 185, 1, '2027-01-10 02:47:10.811227+00', 'default'),
	(2, 181, 186, 1, '2027-01-10 02:47:10.811232+00', 'default'),
	(2, 182, 187, 1, '2027-01-10 02:47:10.811237+00', 'default'),
	(2, 183, 188, 1, '2027-01-10 02:47:10.811242+00', 'default'),
	(2, 184, 189, 1, '2027-01-10 02:47:10.811246+00', 'default'),
	(2, 185, 190, 1, '2027-01-10 02:47:10.811251+00', 'default'),
	(2, 186, 191, 1, '2027-01-10 02:47:10.811256+00', 'default'),
	(2, 187, 192, 1, '2027-01-10 02:47:10.811261+00', 'default'),
	(2, 188, 193, 1, '2027-01-10 02:47:10.811266+00', 'default'),
	(2, 189, 194, 1, '2027-01-10 02:47:10.811271+00', 'default'),
	(2, 190, 195, 1, '2027-01-10 02:47:10.811276+00', 'default'),
	(2, 191, 196, 1, '2027-01-10 02:47:10.811281+00', 'default'),
	(2, 192, 197, 1, '2027-01-10 02:47:10.811286+00', 'default'),
	(2, 193, 198, 1, '2027-01-10 02:47:10.811291+00', 'default'),
	(2, 194, 199, 1, '2027-01-10 02:47:10.811295+00', 'default'),
	(2, 195, 200, 1, '2027-01-10 02:47:10.8113+00', 'default'),
	(2, 196, 201, 1, '2027-01-10 02:47:10.811305+00', 'default'),
	(2, 197, 202, 1, '2027-01-10 02:47:10.811313+00', 'default'),
	(2, 198, 203, 1, '2027-01-10 02:47:10.811319+00', 'default'),
	(2, 199, 204, 1, '2027-01-10 02:47:10.811325+00', 'default'),
	(2, 200, 205, 1, '2027-01-10 02:47:10.81133+00', 'default'),
	(2, 201, 206, 1, '2027-01-10 02:47:10.811336+00', 'default'),
	(2, 202, 207, 1, '2027-01-10 02:47:10.811342+00', 'default'),
	(2, 203, 208, 1, '2027-01-10 02:47:10.811347+00', 'default'),
	(2, 204, 209, 1, '2027-01-10 02:47:10.811353+00', 'default'),
	(2, 205, 210, 1, '2027-01-10 02:47:10.811358+00', 'default'),
	(2, 206, 211, 1, '2027-01-10 02:47:10.811363+00', 'default');

INSERT INTO fanout.stream OVERRIDING SYSTEM VALUE VALUES
	(2, 'cake', 1, 'entity-1', '{cake}', 0, '168:00:00', '{}', NULL, '{}', '{}', 0),
	(6, 'loaf', 1, 'entity-1', '{loaf}', 0, '168:00:00', '{}', NULL, '{}', '{}', 0),
	(1, 'account', 1, 'entity-1', '{account}', 0, '168:00:00', '{}', NULL, '{}', '{}', 0),
	(4, 'invoice', 1, 'entity-1', '{invoice}', 0, '168:00:00', '{}', NULL, '{}', '{}', 0),
	(3, 'fanout-schedules', 1, 'entity-1', '{fanout-schedule}', 0, '24:00:00', '{}', '7d', '{}', '{}', 0),
	(5, 'ledger-handler-history', 1, 'entity-1', '{}', 0, '168:00:00', '{}', NULL, '{1,4}', '{1,4}', 0);

INSERT INTO fanout.timer VALUES
	('2028-02-29 00:00:00+00', '2028-02-29 00:00:00+00', 2, 55, 0, false, false, 'default', 'fanout-schedule/stocktake/2028-02-29T00:00:00Z', 'fanout-schedule', 'stocktake', 'fanout-schedule/stocktake/2028-02-29T00:00:00Z', NULL, '{}', '{67637528-2d92-41b3-9b18-ba485883c87f}', '{fanout-schedule.due}', '{"{\"name\": \"stocktake\"}"}', '{"{\"due-at\": \"2028-02-29T00:00:00Z\"}"}');

INSERT INTO public.delivery OVERRIDING SYSTEM VALUE VALUES
	(1, 'ledger', 'ann', 1),
	(2, 'ledger', 'north-bill', 1),
	(3, 'cakes', 'birthday', 1),
	(4, 'ledger', 'bob', 1),
	(5, 'ledger', 'south-bill', 1),
	(6, 'loaves', 'loaf-1', 1),
	(7, 'loaves', 'loaf-2', 1),
	(8, 'loaves', 'loaf-3', 1),
	(9, 'loaves', 'loaf-4', 1);

SELECT pg_catalog.setval('fanout.attachment_no_seq', 4, true);

SELECT pg_catalog.setval('fanout.document_job_no_seq', 1, false);

SELECT pg_catalog.setval('fanout.entity_no_seq', 211, true);

SELECT pg_catalog.setval('fanout.event_seq_seq', 212, true);

SELECT pg_catalog.setval('fanout.frontier_no_seq', 14, true);

SELECT pg_catalog.setval('fanout.node_id_seq', 3, true);

SELECT pg_catalog.setval('fanout.outbox_lane_0', 212, true);

SELECT pg_catalog.setval('fanout.outbox_lane_1', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_2', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_3', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_4', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_5', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_6', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_7', 1, false);

SELECT pg_catalog.setval('fanout.queue_change', 4, true);

SELECT pg_catalog.setval('fanout.queue_instance_no_seq', 4, true);

SELECT pg_catalog.setval('fanout.queue_item_no_seq', 206, true);

SELECT pg_catalog.setval('fanout.queue_no_seq', 4, true);

SELECT pg_catalog.setval('fanout.rebuild_no_seq', 1, false);

SELECT pg_catalog.setval('fanout.rollup_part_no_seq', 1, false);

SELECT pg_catalog.setval('fanout.sequence_check', 1799549178756674, true);

SELECT pg_catalog.setval('fanout.stream_no_seq', 6, true);

SELECT pg_catalog.setval('public.delivery_no_seq', 9, true);

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_child_key UNIQUE (child);

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.audit_finding
    ADD CONSTRAINT audit_finding_pkey PRIMARY KEY (audit, key_hash);

ALTER TABLE ONLY fanout.audit_run
    ADD CONSTRAINT audit_run_pkey PRIMARY KEY (name);

ALTER TABLE ONLY fanout.child_filter
    ADD CONSTRAINT child_filter_pkey PRIMARY KEY (child, attachment, digest);

ALTER TABLE ONLY fanout.compacted
    ADD CONSTRAINT compacted_pkey PRIMARY KEY (stream);

ALTER TABLE ONLY fanout.cursor
    ADD CONSTRAINT cursor_pkey PRIMARY KEY (attachment, partition, step);

ALTER TABLE ONLY fanout.document_definition
    ADD CONSTRAINT document_definition_pkey PRIMARY KEY (name);

ALTER TABLE ONLY fanout.document_difference
    ADD CONSTRAINT document_difference_pkey PRIMARY KEY (definition, id);

ALTER TABLE ONLY fanout.document_failure
    ADD CONSTRAINT document_failure_pkey PRIMARY KEY (definition, id_hash);

ALTER TABLE ONLY fanout.document_id
    ADD CONSTRAINT document_id_pkey PRIMARY KEY (definition, id);

ALTER TABLE ONLY fanout.document_job
    ADD CONSTRAINT document_job_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.document_page
    ADD CONSTRAINT document_page_pkey PRIMARY KEY (job, deleting, no);

ALTER TABLE ONLY fanout.document_source
    ADD CONSTRAINT document_source_pkey PRIMARY KEY (definition, schema_name, table_name);

ALTER TABLE ONLY fanout.document_sweep
    ADD CONSTRAINT document_sweep_pkey PRIMARY KEY (definition);

ALTER TABLE ONLY fanout.document_warning
    ADD CONSTRAINT document_warning_pkey PRIMARY KEY (definition, kind);

ALTER TABLE ONLY fanout.document_watch
    ADD CONSTRAINT document_watch_pkey PRIMARY KEY (definition, no);

ALTER TABLE ONLY fanout.entity
    ADD CONSTRAINT entity_pkey PRIMARY KEY (no, tenant);

ALTER TABLE ONLY fanout.entity
    ADD CONSTRAINT entity_tenant_type_id_key UNIQUE (tenant, type, id);

ALTER TABLE ONLY fanout.erased_type
    ADD CONSTRAINT erased_type_pkey PRIMARY KEY (entity_type, event_type);

ALTER TABLE ONLY fanout.erasure_counter
    ADD CONSTRAINT erasure_counter_pkey PRIMARY KEY (singleton);

ALTER TABLE ONLY fanout.erasure
    ADD CONSTRAINT erasure_pkey PRIMARY KEY (entity_no);

ALTER TABLE ONLY fanout.event_discard
    ADD CONSTRAINT event_discard_pkey PRIMARY KEY (attachment, epoch, entity_no, version);

ALTER TABLE ONLY fanout.event
    ADD CONSTRAINT event_entity_no_version_key UNIQUE (entity_no, version);

ALTER TABLE ONLY fanout.event_outcome
    ADD CONSTRAINT event_outcome_pkey PRIMARY KEY (entity_no, version, attachment, instance);

ALTER TABLE ONLY fanout.event
    ADD CONSTRAINT event_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY fanout.expired_entity
    ADD CONSTRAINT expired_entity_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.expired_type
    ADD CONSTRAINT expired_type_pkey PRIMARY KEY (entity_type, stream);

ALTER TABLE ONLY fanout.failure
    ADD CONSTRAINT failure_pkey PRIMARY KEY (attachment, partition);

ALTER TABLE ONLY fanout.flyway_schema_history
    ADD CONSTRAINT flyway_schema_history_pk PRIMARY KEY (installed_rank);

ALTER TABLE ONLY fanout.frontier
    ADD CONSTRAINT frontier_pkey PRIMARY KEY (lane, no);

ALTER TABLE ONLY fanout.gate
    ADD CONSTRAINT gate_pkey PRIMARY KEY (attachment, entity_no, version);

ALTER TABLE ONLY fanout.history_horizon
    ADD CONSTRAINT history_horizon_pkey PRIMARY KEY (incarnation);

ALTER TABLE ONLY fanout.history_scan
    ADD CONSTRAINT history_scan_pkey PRIMARY KEY (route);

ALTER TABLE ONLY fanout.ignored_append
    ADD CONSTRAINT ignored_append_pkey PRIMARY KEY (rebuild, backend);

ALTER TABLE ONLY fanout.incarnation
    ADD CONSTRAINT incarnation_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.kept_event
    ADD CONSTRAINT kept_event_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY fanout.lease
    ADD CONSTRAINT lease_pkey PRIMARY KEY (resource);

ALTER TABLE ONLY fanout.log_chunk
    ADD CONSTRAINT log_chunk_pkey PRIMARY KEY (stream, partition, chunk, first_seq);

ALTER TABLE ONLY fanout.log
    ADD CONSTRAINT log_pkey PRIMARY KEY (stream, partition, "position");

ALTER TABLE ONLY fanout.node
    ADD CONSTRAINT node_pkey PRIMARY KEY (id);

ALTER TABLE ONLY fanout.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (lane, id);

ALTER TABLE ONLY fanout.parked_entity
    ADD CONSTRAINT parked_entity_pkey PRIMARY KEY (attachment, entity_no);

ALTER TABLE ONLY fanout.parked_event
    ADD CONSTRAINT parked_event_pkey PRIMARY KEY (attachment, entity_no, version);

ALTER TABLE ONLY fanout.predecessor
    ADD CONSTRAINT predecessor_pkey PRIMARY KEY (attachment, partition, before);

ALTER TABLE ONLY fanout.problem
    ADD CONSTRAINT problem_pkey PRIMARY KEY (kind, subject);

ALTER TABLE ONLY fanout.pruned
    ADD CONSTRAINT pruned_pkey PRIMARY KEY (stream);

ALTER TABLE ONLY fanout.pruned_type
    ADD CONSTRAINT pruned_type_pkey PRIMARY KEY (stream, entity_type, event_type);

ALTER TABLE ONLY fanout.queue_behind
    ADD CONSTRAINT queue_behind_pkey PRIMARY KEY (attachment, partition, instance);

ALTER TABLE ONLY fanout.queue_block
    ADD CONSTRAINT queue_block_pkey PRIMARY KEY (instance, entity_no);

ALTER TABLE ONLY fanout.queue_delivered
    ADD CONSTRAINT queue_delivered_pkey PRIMARY KEY (instance, entity_no, version);

ALTER TABLE ONLY fanout.queue_flight
    ADD CONSTRAINT queue_flight_pkey PRIMARY KEY (instance, step);

ALTER TABLE ONLY fanout.queue_held
    ADD CONSTRAINT queue_held_pkey PRIMARY KEY (instance, no);

ALTER TABLE ONLY fanout.queue_instance
    ADD CONSTRAINT queue_instance_no_tenant_key UNIQUE (no, tenant);

ALTER TABLE ONLY fanout.queue_instance
    ADD CONSTRAINT queue_instance_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.queue_item
    ADD CONSTRAINT queue_item_pkey PRIMARY KEY (instance, no);

ALTER TABLE ONLY fanout.queue
    ADD CONSTRAINT queue_name_key UNIQUE (name);

ALTER TABLE ONLY fanout.queue
    ADD CONSTRAINT queue_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.queue_receipt_gap
    ADD CONSTRAINT queue_receipt_gap_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY fanout.queue_receipt
    ADD CONSTRAINT queue_receipt_pkey PRIMARY KEY (instance, entity_no);

ALTER TABLE ONLY fanout.queue_undecided
    ADD CONSTRAINT queue_undecided_pkey PRIMARY KEY (instance, entity_no, version);

ALTER TABLE ONLY fanout.rate_limit
    ADD CONSTRAINT rate_limit_pkey PRIMARY KEY (child, scope, tenant, instance, source);

ALTER TABLE ONLY fanout.rate_schedule
    ADD CONSTRAINT rate_schedule_pkey PRIMARY KEY (child, scope, tenant, instance);

ALTER TABLE ONLY fanout.rebuild
    ADD CONSTRAINT rebuild_child_key UNIQUE (child);

ALTER TABLE ONLY fanout.rebuild
    ADD CONSTRAINT rebuild_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.rebuild_place
    ADD CONSTRAINT rebuild_place_pkey PRIMARY KEY (rebuild, partition, step);

ALTER TABLE ONLY fanout.rebuild_request
    ADD CONSTRAINT rebuild_request_pkey PRIMARY KEY (id);

ALTER TABLE ONLY fanout.rollup_member
    ADD CONSTRAINT rollup_member_pkey PRIMARY KEY (rollup, tenant, type, id, replaced);

ALTER TABLE ONLY fanout.rollup_part
    ADD CONSTRAINT rollup_part_pkey PRIMARY KEY (rollup, tenant, group_id, no);

ALTER TABLE ONLY fanout.size_sample
    ADD CONSTRAINT size_sample_pkey PRIMARY KEY (name, sampled_at);

ALTER TABLE ONLY fanout.stream
    ADD CONSTRAINT stream_name_key UNIQUE (name);

ALTER TABLE ONLY fanout.stream
    ADD CONSTRAINT stream_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.tenant_log
    ADD CONSTRAINT tenant_log_pkey PRIMARY KEY (stream, tenant, tenant_seq);

ALTER TABLE ONLY fanout.timer_caller
    ADD CONSTRAINT timer_caller_pkey PRIMARY KEY (child, backend);

ALTER TABLE ONLY fanout.timer
    ADD CONSTRAINT timer_pkey PRIMARY KEY (tenant, key);

ALTER TABLE ONLY fanout.withdrawal
    ADD CONSTRAINT withdrawal_pkey PRIMARY KEY (entity_no, version, reader_kind, reader);

CREATE INDEX attachment_stream ON fanout.attachment USING btree (stream) WHERE (detached_at IS NULL);

CREATE UNIQUE INDEX attachment_target ON fanout.attachment USING btree (target) WHERE (detached_at IS NULL);

CREATE INDEX audit_finding_entity ON fanout.audit_finding USING btree (entity_id);

CREATE INDEX document_change_order ON fanout.document_change USING btree (definition, xid, written_at);

CREATE INDEX document_frontier_step ON fanout.document_frontier USING btree (definition, step);

CREATE INDEX erasure_tenant ON fanout.erasure USING btree (tenant, erased_at);

CREATE UNIQUE INDEX event_key ON fanout.event USING btree (entity_no, key) WHERE (key IS NOT NULL);

CREATE INDEX event_outcome_fallback ON fanout.event_outcome USING btree (attachment, decided_at, entity_no) WHERE (outcome = 'FELL_BACK'::text);

CREATE INDEX flyway_schema_history_s_idx ON fanout.flyway_schema_history USING btree (success);

CREATE INDEX kept_event_retry ON fanout.kept_event USING btree (route, retry_at);

CREATE INDEX parked_entity_order ON fanout.parked_entity USING btree (attachment, parked_at, entity_no) WHERE (parked_at > '-infinity'::timestamp with time zone);

CREATE INDEX parked_entity_request ON fanout.parked_entity USING btree (attachment, partition, ((wish_up_to = 0)), asked_at, entity_no) WHERE (wish IS NOT NULL);

CREATE INDEX parked_entity_retry ON fanout.parked_entity USING btree (attachment, COALESCE((automatic_attempt = attempts), false), scheduled_retries, last_tried_at) WHERE ((wish IS NULL) AND ((retryable_attempt = attempts) OR (automatic_attempt = attempts)));

CREATE INDEX parked_entity_state ON fanout.parked_entity USING btree (attachment, (
CASE
    WHEN (automatic_attempt = attempts) THEN 1
    WHEN ((summary IS NULL) AND (event_version = version) AND (event_attempts > 0) AND (retryable_attempt IS NULL)) THEN 2
    WHEN ((rejected_by IS NULL) OR (event_version IS NOT NULL)) THEN 0
    WHEN (wish IS NULL) THEN 3
    ELSE 4
END), scheduled_retries, last_tried_at) WHERE (last_tried_at > '-infinity'::timestamp with time zone);

CREATE INDEX parked_entity_wish ON fanout.parked_entity USING btree (attachment, partition, asked_at, entity_no) WHERE (wish IS NOT NULL);

CREATE INDEX parked_event_of_history ON fanout.parked_event USING btree (attachment, partition, "position") WHERE ("position" >= '4611686018427387904'::bigint);

CREATE INDEX queue_behind_asked ON fanout.queue_behind USING btree (attachment, partition) WHERE (state = 'CATCHING_UP'::text);

CREATE INDEX queue_behind_instance ON fanout.queue_behind USING btree (instance);

CREATE INDEX queue_block_place ON fanout.queue_block USING btree (queue, partition);

CREATE INDEX queue_block_reference ON fanout.queue_block USING btree (entity_no) WHERE (tenant IS NOT NULL);

CREATE INDEX queue_delivered_place ON fanout.queue_delivered USING btree (stream, partition, "position");

CREATE INDEX queue_delivered_reference ON fanout.queue_delivered USING btree (entity_no) WHERE (tenant IS NOT NULL);

CREATE INDEX queue_held_dead ON fanout.queue_held USING btree (instance, held_at, no) WHERE (state = 'DEAD'::text);

CREATE INDEX queue_held_due ON fanout.queue_held USING btree (instance, state, due_at, no) WHERE (due_at IS NOT NULL);

CREATE INDEX queue_held_entity ON fanout.queue_held USING btree (instance, entity_no, no) WHERE (state <> 'DEAD'::text);

CREATE INDEX queue_held_first ON fanout.queue_held USING btree (instance, due_at, no) WHERE ((state = 'WAITING'::text) AND (cause IS NULL));

CREATE INDEX queue_held_flight ON fanout.queue_held USING btree (instance, entity_no, no) WHERE (state = 'IN_FLIGHT'::text);

CREATE INDEX queue_held_holding ON fanout.queue_held USING btree (instance, entity_no, no) WHERE holds_entity;

CREATE INDEX queue_held_reference ON fanout.queue_held USING btree (entity_no) WHERE (tenant IS NOT NULL);

CREATE INDEX queue_instance_active ON fanout.queue_instance USING btree (queue, no) WHERE ((removed_at IS NULL) AND (NOT paused));

CREATE UNIQUE INDEX queue_instance_change ON fanout.queue_instance USING btree (queue, change);

CREATE INDEX queue_instance_function ON fanout.queue_instance USING btree (queue, function) WHERE ((removed_at IS NULL) AND (function IS NOT NULL));

CREATE UNIQUE INDEX queue_instance_id ON fanout.queue_instance USING btree (queue, tenant, id) WHERE (removed_at IS NULL);

CREATE INDEX queue_instance_lost ON fanout.queue_instance USING btree (queue) WHERE (lost > 0);

CREATE INDEX queue_instance_removed ON fanout.queue_instance USING btree (removed_at) WHERE (removed_at IS NOT NULL);

CREATE INDEX queue_item_reference ON fanout.queue_item USING btree (entity_no) WHERE (tenant IS NOT NULL);

CREATE INDEX queue_receipt_entity ON fanout.queue_receipt USING btree (entity_no);

CREATE INDEX rollup_member_amount ON fanout.rollup_member USING btree (rollup, tenant, group_id, amount) WHERE (group_id IS NOT NULL);

CREATE INDEX rollup_part_negative ON fanout.rollup_part USING btree (tenant) WHERE (entities <= 0);

CREATE INDEX tenant_log_reference ON fanout.tenant_log USING btree (entity_no) WHERE (tenant IS NOT NULL);

CREATE INDEX timer_entity ON fanout.timer USING btree (entity_id, entity_type);

CREATE INDEX timer_fire_at ON fanout.timer USING btree (fire_at);

CREATE INDEX timer_key ON fanout.timer USING btree (key) WHERE (tenant <> 'default'::text);

CREATE INDEX timer_refused ON fanout.timer USING btree (due_at) WHERE (cause IS NOT NULL);

CREATE TRIGGER check_queue_change BEFORE INSERT OR UPDATE OF change ON fanout.queue_instance FOR EACH ROW EXECUTE FUNCTION fanout.check_queue_change();

CREATE TRIGGER erase_audit_findings AFTER INSERT OR UPDATE OF version ON fanout.erasure FOR EACH ROW EXECUTE FUNCTION fanout.erase_audit_findings();

CREATE TRIGGER erase_item_cause BEFORE INSERT OR UPDATE OF cause ON fanout.queue_held FOR EACH ROW WHEN ((new.cause <> ALL (ARRAY['erased'::text, 'deferred by the handler'::text, 'its lease was over'::text]))) EXECUTE FUNCTION fanout.erase_item_cause();

CREATE TRIGGER erase_outcome_causes AFTER INSERT OR UPDATE OF version ON fanout.erasure FOR EACH ROW EXECUTE FUNCTION fanout.erase_outcome_causes();

CREATE TRIGGER erase_timers AFTER INSERT OR UPDATE OF version ON fanout.erasure FOR EACH ROW EXECUTE FUNCTION fanout.erase_timers();

CREATE TRIGGER expire_sequence_check AFTER INSERT ON fanout.frontier FOR EACH ROW WHEN ((current_setting('session_replication_role'::text) = 'replica'::text)) EXECUTE FUNCTION fanout.reset_sequence_check();

ALTER TABLE fanout.frontier ENABLE ALWAYS TRIGGER expire_sequence_check;

CREATE TRIGGER expire_sequence_check AFTER INSERT OR DELETE OR UPDATE ON fanout.node FOR EACH ROW WHEN ((current_setting('session_replication_role'::text) = 'replica'::text)) EXECUTE FUNCTION fanout.reset_sequence_check();

ALTER TABLE fanout.node ENABLE ALWAYS TRIGGER expire_sequence_check;

CREATE TRIGGER keep_child_filter AFTER INSERT OR UPDATE OF declared, child ON fanout.attachment FOR EACH ROW EXECUTE FUNCTION fanout.keep_child_filter();

CREATE TRIGGER keep_receipts AFTER DELETE ON fanout.queue_delivered REFERENCING OLD TABLE AS removed FOR EACH STATEMENT EXECUTE FUNCTION fanout.keep_receipts();

CREATE TRIGGER record_author BEFORE INSERT OR UPDATE OF name, id_query, id_query_path, id_query_author ON fanout.document_definition FOR EACH ROW WHEN ((new.id_query IS NOT NULL)) EXECUTE FUNCTION fanout.document_record_author();

CREATE TRIGGER record_author BEFORE INSERT OR UPDATE OF definition, condition, condition_author ON fanout.document_job FOR EACH ROW WHEN ((new.condition IS NOT NULL)) EXECUTE FUNCTION fanout.document_record_author();

CREATE TRIGGER record_discarded_item AFTER DELETE ON fanout.queue_held FOR EACH ROW WHEN ((old.state <> 'IN_FLIGHT'::text)) EXECUTE FUNCTION fanout.record_discarded_item();

CREATE TRIGGER refuse_node_below_required BEFORE INSERT ON fanout.node FOR EACH ROW EXECUTE FUNCTION fanout.refuse_node_below_required();

CREATE TRIGGER release_entity AFTER DELETE ON fanout.queue_held FOR EACH ROW WHEN (old.holds_entity) EXECUTE FUNCTION fanout.release_entity();

CREATE TRIGGER skip_known_child_filter BEFORE INSERT ON fanout.child_filter FOR EACH ROW EXECUTE FUNCTION fanout.skip_known_child_filter();

CREATE TRIGGER store_code_key BEFORE INSERT OR UPDATE OF cause ON fanout.parked_entity FOR EACH ROW EXECUTE FUNCTION fanout.store_code_key();

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_stream_fkey FOREIGN KEY (stream) REFERENCES fanout.stream(no);

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_target_fkey FOREIGN KEY (target) REFERENCES fanout.stream(no);

ALTER TABLE ONLY fanout.audit_finding
    ADD CONSTRAINT audit_finding_audit_fkey FOREIGN KEY (audit) REFERENCES fanout.audit_run(name) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.document_page
    ADD CONSTRAINT document_page_job_fkey FOREIGN KEY (job) REFERENCES fanout.document_job(no) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.erasure
    ADD CONSTRAINT erasure_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

ALTER TABLE ONLY fanout.event_discard
    ADD CONSTRAINT event_discard_attachment_fkey FOREIGN KEY (attachment) REFERENCES fanout.attachment(no) ON UPDATE CASCADE ON DELETE CASCADE;

ALTER TABLE ONLY fanout.failure
    ADD CONSTRAINT failure_attachment_fkey FOREIGN KEY (attachment) REFERENCES fanout.attachment(no) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.queue_block
    ADD CONSTRAINT queue_block_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

ALTER TABLE ONLY fanout.queue_block
    ADD CONSTRAINT queue_block_instance_tenant_fkey FOREIGN KEY (instance, tenant) REFERENCES fanout.queue_instance(no, tenant) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.queue_delivered
    ADD CONSTRAINT queue_delivered_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

ALTER TABLE ONLY fanout.queue_delivered
    ADD CONSTRAINT queue_delivered_instance_tenant_fkey FOREIGN KEY (instance, tenant) REFERENCES fanout.queue_instance(no, tenant);

ALTER TABLE ONLY fanout.queue_held
    ADD CONSTRAINT queue_held_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

ALTER TABLE ONLY fanout.queue_held
    ADD CONSTRAINT queue_held_instance_tenant_fkey FOREIGN KEY (instance, tenant) REFERENCES fanout.queue_instance(no, tenant) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.queue_instance
    ADD CONSTRAINT queue_instance_queue_fkey FOREIGN KEY (queue) REFERENCES fanout.queue(no);

ALTER TABLE ONLY fanout.queue_item
    ADD CONSTRAINT queue_item_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

ALTER TABLE ONLY fanout.queue_item
    ADD CONSTRAINT queue_item_instance_tenant_fkey FOREIGN KEY (instance, tenant) REFERENCES fanout.queue_instance(no, tenant);

ALTER TABLE ONLY fanout.queue_receipt
    ADD CONSTRAINT queue_receipt_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

ALTER TABLE ONLY fanout.queue_receipt_gap
    ADD CONSTRAINT queue_receipt_gap_queue_fkey FOREIGN KEY (queue) REFERENCES fanout.queue(no) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.queue_receipt
    ADD CONSTRAINT queue_receipt_instance_tenant_fkey FOREIGN KEY (instance, tenant) REFERENCES fanout.queue_instance(no, tenant) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.queue_undecided
    ADD CONSTRAINT queue_undecided_instance_entity_no_fkey FOREIGN KEY (instance, entity_no) REFERENCES fanout.queue_block(instance, entity_no) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.rebuild_place
    ADD CONSTRAINT rebuild_place_rebuild_fkey FOREIGN KEY (rebuild) REFERENCES fanout.rebuild(no) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.tenant_log
    ADD CONSTRAINT tenant_log_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

