-- The relay: polling the outbox, and publishing its rows to the log in two or three statements.
--
-- With few rows, starting the executor costs more than the rows do. These functions therefore use small plans, and PL/pgSQL expressions
-- where no table is read.

-- Fails the transaction, with a state of its own, unless a demand is met. It lets a step of the engine travel in one round trip
-- with its commit: nobody needs to read an answer in between. The states are read by the library, the words by people.
create or replace function ${schema}.demand(p_met boolean, p_state text, p_otherwise text) returns boolean language plpgsql volatile as $$
begin
    if p_met is not true then
        raise exception using errcode = p_state, message = p_otherwise;
    end if;
    return true;
end
$$;

-- Whether a lane has rows to publish: the cheap look of a relay that waits. Writes nothing, locks nothing, draws no id.
-- waiting: there is a row above the mark, or in one of the missing ranges below it
-- running, next: as in publish.sql, of the same snapshot
--
-- MUST have the LIMIT in a range's probe: without it the planner may join, and where it has seen no live row it reads the whole lane,
-- dead rows and all, in each look.
-- A function, so that its plan is made once per session and by index, whatever the statistics say (a plan made for a table
-- seen empty scans a million dead rows), and so that a waiting relay sends one statement and not two.
create or replace function ${schema}.probe_outbox(
    p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[],
    out waiting boolean, out running bigint, out next bigint)
language plpgsql stable
set plan_cache_mode = force_generic_plan set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    select exists (select from ${schema}.outbox o where o.lane = p_lane and o.id > p_mark)
           or exists (select from rows from (pg_catalog.unnest(p_low), pg_catalog.unnest(p_high)) r (low, high)
                       cross join lateral (select from ${schema}.outbox o
                                            where o.lane = p_lane and o.id between r.low and r.high limit 1) waits),
           s.running,
           s.xmax + ((pg_catalog.age('3'::xid)::bigint + 3 - s.xmax) & 4294967295)
      into probe_outbox.waiting, probe_outbox.running, probe_outbox.next
      from (select pg_catalog.pg_snapshot_xmin(pg_catalog.pg_current_snapshot())::text::bigint as running,
                   pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot())::text::bigint as xmax offset 0) s;
end
$$;

-- Fails with FO003 if a partition's log ends before the tail that the relay has cached, which means that the database lost commits.
-- A tail is the position after the last record. The probe starts at the last record: a backward probe would check a whole index page.
create or replace function ${schema}.assert_tails(p_streams integer[], p_partitions integer[], p_tails bigint[]) returns void
language plpgsql volatile as $$
declare
    v_lost record;
begin
    select r.stream, r.partition, r.tail into v_lost
      from (select pg_catalog.unnest(p_streams) as stream, pg_catalog.unnest(p_partitions) as partition,
                   pg_catalog.unnest(p_tails) as tail) r
     where r.tail > 0
       and (select true from ${schema}.log l
             where l.stream = r.stream and l.partition = r.partition and l.position >= r.tail - 1 limit 1) is null;
    if found then
        raise exception using errcode = 'FO003', message = pg_catalog.format(
            'the log of stream %s, partition %s ends before %s, but was published up to %s', v_lost.stream, v_lost.partition,
            (select coalesce(max(l.position) + 1, 0) from ${schema}.log l
              where l.stream = v_lost.stream and l.partition = v_lost.partition), v_lost.tail);
    end if;
end
$$;

-- Configures the transaction like begin-step.sql, and checks the cached tails. Checks all partitions, not only those of the batch,
-- so that a loss in one is detected before another advances. MUST precede the publication, whose rows would hide a lost tail.
-- The settings MUST last until the commit, so neither this function nor its callers may have SET clauses for them.
create or replace function ${schema}.begin_publication(p_streams integer[], p_partitions integer[], p_tails bigint[]) returns void
language plpgsql volatile as $$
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
    v_unused := ${schema}.assert_tails(p_streams, p_partitions, p_tails);
end
$$;

-- Returns whether the relay copies an outbox row of p_source into p_stream. Of an event's rows it copies that of the first source, and
-- none if the event has a row for p_stream. The rule needs no memory, because the rows can fall into different batches.
create or replace function ${schema}.is_copied(p_stream integer, p_included integer[], p_source integer, p_route integer[]) returns boolean
language sql immutable as $$
    select p_source = any (p_included) and not p_route && (p_stream || p_included)[1 : pg_catalog.array_position(p_included, p_source)]
$$;

-- Calls begin_publication, then publishes like publish.sql, one row at a time. If more than p_few rows are due, it writes nothing
-- and returns no row. If none is due, it returns one row with a null outbox_id.
--
-- One statement selects the rows above the mark and those in the missing ranges: two snapshots would miss a row that commits between
-- them. running is read before that snapshot and next after it, so both hold for it.
-- published_partition chooses each row's partition.
create or replace function ${schema}.publish_few(
    p_streams integer[], p_partitions integer[], p_tails bigint[], p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[],
    p_limit integer, p_few integer, p_bytes bigint, p_with_events boolean, p_repartitioned integer[])
returns table (
    running bigint, next bigint, outbox_id bigint, stream integer, partition integer, "position" bigint, committed_at timestamptz,
    entity_no bigint, version bigint, size integer, id uuid, type text, deleted boolean, headers jsonb, occurred_at timestamptz,
    tenant text, entity_type text, entity_id text, payload jsonb)
language plpgsql volatile rows 1 as $$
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
    v_unused := ${schema}.begin_publication(p_streams, p_partitions, p_tails);
    v_snapshot := pg_catalog.pg_current_snapshot();
    if pg_catalog.cardinality(p_low) = 0 then
        v_rows := array(select o.ctid from ${schema}.outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit);
    else
        v_rows := array(
            select p.ctid
              from ((select o.ctid, o.id from ${schema}.outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit)
                    union all
                    (select l.ctid, l.id
                       from (select pg_catalog.unnest(p_low) as low, pg_catalog.unnest(p_high) as high) r
                      cross join lateral (select o.ctid, o.id from ${schema}.outbox o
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
        delete from ${schema}.outbox o where o.ctid = v_row
        returning o.id, o.event_seq, o.stream, o.partition into outbox_id, v_event_seq, stream, publish_few.partition;
        continue when not found; -- another relay has published the row
        publish_few.partition := ${schema}.published_partition(publish_few.stream, publish_few.partition, v_event_seq, p_repartitioned);

        select l.position, l.committed_at into v_position, committed_at
          from ${schema}.log l
         where l.stream = publish_few.stream and l.partition = publish_few.partition
         order by l.position desc limit 1;
        "position" := coalesce(v_position + 1, 0);
        committed_at := greatest(committed_at, v_now);
        insert into ${schema}.log (stream, partition, position, event_seq, committed_at)
        values (publish_few.stream, publish_few.partition, publish_few.position, v_event_seq, publish_few.committed_at);

        if p_with_events and v_bytes <= p_bytes then
            select e.entity_no, e.version, e.size, e.id, e.type, e.deleted, e.headers, e.occurred_at, n.tenant, n.type, n.id, e.payload
              into entity_no, version, size, id, type, deleted, headers, occurred_at, tenant, entity_type, entity_id, payload
              from ${schema}.event e
              left join lateral (select o.tenant, o.type, o.id from ${schema}.entity o where o.no = e.entity_no limit 1) n on true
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

-- The overload for a lane whose streams p_sources are included in others. Other lanes use the one above.
create or replace function ${schema}.publish_few(
    p_streams integer[], p_partitions integer[], p_tails bigint[], p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[],
    p_limit integer, p_few integer, p_bytes bigint, p_with_events boolean, p_repartitioned integer[], p_sources integer[])
returns table (
    running bigint, next bigint, outbox_id bigint, stream integer, partition integer, "position" bigint, committed_at timestamptz,
    entity_no bigint, version bigint, size integer, id uuid, type text, deleted boolean, headers jsonb, occurred_at timestamptz,
    tenant text, entity_type text, entity_id text, payload jsonb)
language plpgsql volatile rows 1 as $$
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
    v_unused := ${schema}.begin_publication(p_streams, p_partitions, p_tails);
    v_snapshot := pg_catalog.pg_current_snapshot();
    if pg_catalog.cardinality(p_low) = 0 then
        v_rows := array(select o.ctid from ${schema}.outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit);
    else
        v_rows := array(
            select p.ctid
              from ((select o.ctid, o.id from ${schema}.outbox o where o.lane = p_lane and o.id > p_mark order by o.id limit v_limit)
                    union all
                    (select l.ctid, l.id
                       from (select pg_catalog.unnest(p_low) as low, pg_catalog.unnest(p_high) as high) r
                      cross join lateral (select o.ctid, o.id from ${schema}.outbox o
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
        delete from ${schema}.outbox o where o.ctid = v_row
        returning o.id, o.event_seq, o.stream, o.partition into outbox_id, v_event_seq, stream, publish_few.partition;
        continue when not found; -- another relay has published the row
        publish_few.partition := ${schema}.published_partition(publish_few.stream, publish_few.partition, v_event_seq, p_repartitioned);

        if p_with_events and v_bytes <= p_bytes then
            select e.entity_no, e.version, e.size, e.id, e.type, e.deleted, e.headers, e.occurred_at, n.tenant, n.type, n.id, e.payload
              into entity_no, version, size, id, type, deleted, headers, occurred_at, tenant, entity_type, entity_id, payload
              from ${schema}.event e
              left join lateral (select o.tenant, o.type, o.id from ${schema}.entity o where o.no = e.entity_no limit 1) n on true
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
                   pg_catalog.array_agg(case s.partitions when 1 then 0 else ${schema}.reroute(s.no, 0, v_event_seq) end)
              into v_streams, v_parts
              from ${schema}.stream s
             where ${schema}.is_copied(s.no, s.included, publish_few.stream, (select e.streams from ${schema}.event e where e.seq = v_event_seq));
        end if;
        for i in 0 .. pg_catalog.cardinality(v_streams) loop
            if i > 0 then
                stream := v_streams[i];
                publish_few.partition := v_parts[i];
            end if;
            select l.position, l.committed_at into v_position, committed_at
              from ${schema}.log l
             where l.stream = publish_few.stream and l.partition = publish_few.partition
             order by l.position desc limit 1;
            "position" := coalesce(v_position + 1, 0);
            committed_at := greatest(committed_at, v_now);
            insert into ${schema}.log (stream, partition, position, event_seq, committed_at)
            values (publish_few.stream, publish_few.partition, publish_few.position, v_event_seq, publish_few.committed_at);
            return next;
        end loop;
    end loop;
    if "position" is null then
        return next;
    end if;
end
$$;

-- If the transaction has published rows, that is, if it has a transaction id: stores the lane's frontier for the next leader, and
-- notifies p_channel unless that is null.
-- Then fails with FO002, like the fencing check, if the WAL timeline has changed or the schema was restored, and no node has begun the
-- next incarnation yet. Events published now could reach external stores under versions that those already hold.
create or replace function ${schema}.end_publication(p_lane integer, p_mark bigint, p_low bigint[], p_high bigint[], p_channel text)
returns boolean language plpgsql volatile as $$
declare
    v_unused      text;
    v_timeline    integer;
    v_same_origin boolean;
begin
    if pg_catalog.pg_current_xact_id_if_assigned() is not null then
        insert into ${schema}.frontier (lane, mark, missing_from, missing_to) values (p_lane, p_mark, p_low, p_high);
        if p_channel is not null then
            v_unused := pg_catalog.pg_notify(p_channel, '');
        end if;
    end if;

    select i.timeline,
           i.table_oid = i.tableoid
           and i.database_oid = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
      into v_timeline, v_same_origin
      from ${schema}.incarnation i order by i.no desc limit 1;
    if (v_timeline = ${schema}.wal_timeline()) is not true then
        raise exception using errcode = 'FO002', message = 'the WAL timeline has changed';
    end if;
    if v_same_origin is not true and ${schema}.is_reloaded() then
        raise exception using errcode = 'FO002', message = 'the database was restored';
    end if;
    return true;
end
$$;
