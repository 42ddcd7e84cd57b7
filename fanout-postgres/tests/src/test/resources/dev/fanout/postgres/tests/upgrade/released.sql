-- Written by DumpGenerator with the released jars. Do not edit.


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

CREATE FUNCTION fanout.append(p_tenant text, p_type text, p_id text, p_expecting bigint, p_source_version bigint, p_state text, p_deleted boolean, p_clears boolean, p_key text, p_event_id uuid, p_event_type text, p_payload text, p_headers text, p_tombstone boolean, p_lanes integer[], p_streams integer[], p_partitions integer[], p_wake_keys bigint[], p_wake_channels text[], p_wake_always boolean, p_count integer, p_more_ids uuid[], p_more_types text[], p_more_payloads text[], p_more_headers text[], p_more_tombstones boolean[]) RETURNS fanout.appended
    LANGUAGE plpgsql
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
    AS $$
#variable_conflict use_column
declare
    g record;
    a "fanout".appended;
begin
    for g in
        with events as (
            select e.nth, pg_catalog.array_agg(e.id order by e.at) as ids, pg_catalog.array_agg(e.type order by e.at) as types,
                   pg_catalog.array_agg(e.payload order by e.at) as payloads,
                   pg_catalog.array_agg(e.headers order by e.at) as headers,
                   pg_catalog.array_agg(e.tombstone order by e.at) as tombstones, pg_catalog.bool_or(e.tombstone) as clears
              from unnest(p_event_groups, p_event_ids, p_event_types, p_payloads, p_headers, p_tombstones)
                   with ordinality e (nth, id, type, payload, headers, tombstone, at)
             group by e.nth
        ), routes as (
            select r.nth, pg_catalog.array_agg(r.lane order by r.at) as lanes, pg_catalog.array_agg(r.stream order by r.at) as streams,
                   pg_catalog.array_agg(r.partition order by r.at) as partitions
              from unnest(p_route_groups, p_lanes, p_streams, p_partitions) with ordinality r (nth, lane, stream, partition, at)
             group by r.nth
        )
        select s.nth::integer as nth, s.tenant, s.type, s.id, s.expecting, s.source_version, s.state, s.key,
               e.ids, e.types, e.payloads, e.headers, e.tombstones, e.clears, pg_catalog.cardinality(e.ids) as count,
               coalesce(r.lanes, '{}') as lanes, coalesce(r.streams, '{}') as streams, coalesce(r.partitions, '{}') as partitions
          from unnest(p_tenants, p_types, p_ids, p_expecting, p_source_versions, p_states, p_keys)
               with ordinality s (tenant, type, id, expecting, source_version, state, key, nth)
          join events e on e.nth = s.nth
          left join routes r on r.nth = s.nth
         order by s.tenant collate "C", s.type collate "C", s.id collate "C", s.nth
    loop
        select * into a from "fanout".append(
            g.tenant, g.type, g.id, g.expecting, g.source_version, g.state, g.tombstones[g.count], g.clears, g.key,
            g.ids[1], g.types[1], g.payloads[1], g.headers[1], g.tombstones[1],
            g.lanes, g.streams, g.partitions, null, null, false,
            g.count, g.ids[2:], g.types[2:], g.payloads[2:], g.headers[2:], g.tombstones[2:]);
        nth := g.nth;
        status := a.status;
        entity_no := a.entity_no;
        first_version := a.first_version;
        stored_source_version := a.stored_source_version;
        event_ids := a.event_ids;
        if status in ('conflict', 'regressed') then
            raise exception using errcode = 'FO001';
        end if;
        return next;
    end loop;

    -- MUST follow every outbox row of the batch.
    for n in 1 .. coalesce(pg_catalog.cardinality(p_wake_keys), 0) loop
        perform "fanout".wake(p_wake_keys[n], p_wake_channels[n], p_wake_always);
    end loop;
exception
    when sqlstate 'FO001' then
        -- Rows already handed to RETURN NEXT stay in the result: the reader takes the last row's status first.
        return next;
end
$$;

CREATE FUNCTION fanout.claim_each(p_instances bigint[], p_most integer, p_lease interval, p_attempts integer, OUT instance bigint, OUT no bigint, OUT attempt integer, OUT entity_no bigint, OUT version bigint) RETURNS SETOF record
    LANGUAGE plpgsql
    AS $$
declare
    v_instance bigint;
    v_room     integer := p_most;
    v_count    integer;
begin
    foreach v_instance in array p_instances loop
        return query select * from "fanout".claim_line(v_instance, v_room, p_lease, p_attempts);
        get diagnostics v_count = row_count;
        v_room := v_room - v_count;
        exit when v_room <= 0;
    end loop;
end
$$;

CREATE FUNCTION fanout.claim_line(p_instance bigint, p_most integer, p_lease interval, p_attempts integer, OUT instance bigint, OUT no bigint, OUT attempt integer, OUT entity_no bigint, OUT version bigint) RETURNS SETOF record
    LANGUAGE plpgsql
    AS $$
#variable_conflict use_column
declare
    v_line   record;
    v_flight record;
    v_busy   bigint[]; -- the entities of what is in flight from the line, once for each item
    v_room   integer;
    v_count  integer;
    v_died   bigint[];
    v_far    integer;
begin
    select i.policy, i.in_flight into v_line from "fanout".queue_instance i where i.no = p_instance and i.removed_at is null;
    if not found then
        return;
    end if;
    -- MUST name the step: a scan that skips the locked row would go on to the dead ones below it.
    select f.step, f.floor, f.items, f.until into v_flight from "fanout".queue_flight f
     where f.instance = p_instance
       and f.step = (select n.step from "fanout".queue_flight n where n.instance = p_instance order by n.step desc limit 1)
       for no key update skip locked;
    if not found then
        return;
    end if;

    -- 1. What was not brought back in time. Its acknowledgement may come at this moment: whoever removes the row from the line has it.
    with over as (
        delete from "fanout".queue_item q
         where q.ctid = any (array(
               select l.ctid from "fanout".queue_item l
                where l.instance = p_instance
                  and l.no = any (array(select t.no from unnest(v_flight.items) with ordinality t (no, nth)
                                         where coalesce(v_flight.until[t.nth], v_flight.until[1]) <= now()))
                  for update skip locked))
        returning q.*)
    insert into "fanout".queue_held (instance, no, entity_no, version, enqueued_at, due_at, attempts, failures, state, tenant, cause)
    select o.instance, o.no, o.entity_no, o.version, o.enqueued_at, case when p_attempts > 1 then now() end, 1, 1,
           case when p_attempts > 1 then 'WAITING' else 'DEAD' end, o.tenant, 'its lease was over'
      from over o;
    with over as (
        update "fanout".queue_held h
           set failures = h.failures + 1, cause = 'its lease was over', held_at = clock_timestamp(),
               state = case when h.failures + 1 < p_attempts then 'WAITING' else 'DEAD' end,
               due_at = case when h.failures + 1 < p_attempts then h.due_at end
         where h.ctid = any (array(
               select t.ctid from "fanout".queue_held t
                where t.instance = p_instance and t.state = 'IN_FLIGHT' and t.due_at <= now()
                  for no key update skip locked))
        returning h.entity_no, h.state)
    select pg_catalog.array_agg(o.entity_no) into v_died from over o where o.state = 'DEAD';
    if v_died is not null then
        perform "fanout".follow(pg_catalog.array_fill(p_instance, array[pg_catalog.cardinality(v_died)]), v_died);
    end if;

    select coalesce(pg_catalog.array_agg(q.entity_no), '{}') into v_busy
      from "fanout".queue_item q where q.instance = p_instance and q.no = any (v_flight.items);
    v_room := least(p_most, v_line.in_flight - pg_catalog.cardinality(v_busy)
        - (select count(*) from "fanout".queue_held h where h.instance = p_instance and h.state = 'IN_FLIGHT'));
    if v_room <= 0 then
        return;
    end if;

    -- 2. What came back comes first, in the order in which it is due, then in that of the line; in a line with an order, the first of its entity alone.
    return query
    with due as materialized (
        select h.no
          from "fanout".queue_held h
         where h.instance = p_instance and h.state = 'WAITING' and h.due_at <= now()
           and (v_line.policy <> 'FIFO'
                or h.entity_no <> all (v_busy)
                   and not exists (select from "fanout".queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'WAITING' and b.no < h.no)
                   and not exists (select from "fanout".queue_held b
                                    where b.instance = p_instance and b.entity_no = h.entity_no and b.state = 'IN_FLIGHT'))
         order by h.due_at, h.no limit v_room for no key update skip locked)
    update "fanout".queue_held h
       set state = 'IN_FLIGHT', due_at = now() + p_lease, attempts = h.attempts + 1
      from due d
     where h.instance = p_instance and h.no = d.no
    returning h.instance, h.no, h.attempts, h.entity_no, h.version;
    get diagnostics v_count = row_count;
    v_room := v_room - v_count;
    if v_room <= 0 then
        return;
    end if;

    -- 3. In a line with an order, events whose entity has one held go behind that, each once, and are not looked at
    -- again. Bounded: a line of nothing else would be moved as a whole.
    for round in 1 .. 10 loop
        exit when v_line.policy <> 'FIFO' or not exists (select from "fanout".queue_held h where h.instance = p_instance and h.state <> 'DEAD');
        with line as materialized (
            select q.no, q.entity_no
              from "fanout".next_items(p_instance, 'FIFO', v_flight.floor, 0, pg_catalog.cardinality(v_flight.items) + 4 * v_room + 100) q
             where q.no not in (select unnest(v_flight.items))
        ), first as materialized (
            -- MUST be locked: whoever settles it lets the next one follow, and has to see this one.
            select h.entity_no from "fanout".queue_held h
             where h.instance = p_instance and h.due_at is not null and h.entity_no in (select l.entity_no from line l)
               for no key update skip locked
        ), gone as (
            delete from "fanout".queue_item q
             where q.instance = p_instance
               and q.no = any (array(select l.no from line l where l.entity_no in (select f.entity_no from first f)))
            returning q.*
        )
        insert into "fanout".queue_held (instance, no, entity_no, version, enqueued_at, attempts, failures, state, tenant)
        select g.instance, g.no, g.entity_no, g.version, g.enqueued_at, 0, 0, 'BEHIND', g.tenant from gone g;
        get diagnostics v_count = row_count;
        exit when v_count <= 3 * v_room;
    end loop;

    -- 4. What waits: of a line with an order, no event of an entity that is in flight or held. Such a one may have many there, and others
    -- wait behind them: so this looks further if it finds nothing near, and not along a whole line.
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
                                        where h.instance = p_instance and h.entity_no = l.entity_no and h.state <> 'DEAD'))
             limit v_room
        ), gone as (
            delete from "fanout".queue_flight f
             where f.instance = p_instance and f.step = v_flight.step and exists (select from free)
            returning f.step
        ), flies as (
            select t.no, coalesce(v_flight.until[t.nth], v_flight.until[1]) as until
              from unnest(v_flight.items) with ordinality t (no, nth)
             where exists (select from "fanout".queue_item q where q.instance = p_instance and q.no = t.no)
            union all
            select f.no, now() + p_lease from free f
        ), added as (
            insert into "fanout".queue_flight (instance, step, floor, items, until)
            select p_instance, g.step + 1, case v_line.policy when 'FIFO' then (select min(l.no) from line l) else 0 end,
                   (select pg_catalog.array_agg(f.no order by f.no) from flies f), (select pg_catalog.array_agg(f.until order by f.no) from flies f)
              from gone g
        )
        select p_instance, f.no, 1, f.entity_no, f.version from free f;
        exit when found;
    end loop;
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

CREATE FUNCTION fanout.lock_held(p_instances bigint[], p_entities bigint[]) RETURNS void
    LANGUAGE sql
    AS $$
    select from (select distinct e.instance, e.entity_no from unnest(p_instances, p_entities) e (instance, entity_no) order by 1, 2) e
     cross join lateral (select from "fanout".queue_held h
                          where h.instance = e.instance and h.entity_no = e.entity_no and h.state = 'IN_FLIGHT'
                          order by h.no for no key update) l
$$;

SET default_tablespace = '';

SET default_table_access_method = heap;

CREATE TABLE fanout.queue_item (
    instance bigint NOT NULL,
    no bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    enqueued_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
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

CREATE FUNCTION fanout.outbox_id(p_lane integer) RETURNS bigint
    LANGUAGE sql
    AS $$
    select pg_catalog.nextval(case p_lane
        when 0 then '"fanout".outbox_lane_0'::regclass
        when 1 then '"fanout".outbox_lane_1'::regclass
        when 2 then '"fanout".outbox_lane_2'::regclass
        when 3 then '"fanout".outbox_lane_3'::regclass
        when 4 then '"fanout".outbox_lane_4'::regclass
        when 5 then '"fanout".outbox_lane_5'::regclass
        when 6 then '"fanout".outbox_lane_6'::regclass
        when 7 then '"fanout".outbox_lane_7'::regclass
    end)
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

CREATE FUNCTION fanout.span(p_from bigint, p_to bigint) RETURNS SETOF bigint
    LANGUAGE sql IMMUTABLE STRICT ROWS 8
    AS $$
    select pg_catalog.generate_series(p_from, p_to - 1)
$$;

CREATE FUNCTION fanout.timeline(OUT system bigint, OUT timeline integer) RETURNS record
    LANGUAGE sql
    AS $$
    select c.system_identifier,
           case when not pg_catalog.pg_is_in_recovery()
               then ('x' || pg_catalog.substr(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_lsn()), 1, 8))::bit(32)::integer end
      from pg_catalog.pg_control_system() c
$$;

CREATE FUNCTION fanout.wake(p_key bigint, p_channel text, p_always boolean) RETURNS boolean
    LANGUAGE sql
    AS $$
    select case
        when p_key is null then false
        when p_always then pg_catalog.pg_notify(p_channel, '') is not null
        when pg_catalog.pg_try_advisory_lock_shared(p_key) then
            case when pg_catalog.pg_advisory_unlock_shared(p_key) then pg_catalog.pg_notify(p_channel, '') is not null end
        else false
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
    attached_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    needs_rebuild boolean DEFAULT false NOT NULL,
    missed boolean DEFAULT false NOT NULL,
    detached_at timestamp with time zone,
    generation integer DEFAULT 0 NOT NULL,
    last_entity bigint DEFAULT 0 NOT NULL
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
    ended_at timestamp with time zone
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

CREATE TABLE fanout.stream (
    no integer NOT NULL,
    name text NOT NULL,
    partitions integer NOT NULL,
    partitioner text NOT NULL,
    entity_types text[] NOT NULL,
    lane integer NOT NULL,
    retention interval NOT NULL,
    CONSTRAINT stream_lane_check CHECK (((lane >= 0) AND (lane <= 7))),
    CONSTRAINT stream_partitions_check CHECK ((partitions > 0))
);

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
         LIMIT 1), (( SELECT clock_timestamp() AS clock_timestamp) - f.began_at), '00:00:00'::interval) AS age,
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
    COALESCE(f.examined, (0)::bigint) AS examined
   FROM (((((fanout.attachment a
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
     LEFT JOIN fanout.filling f ON (((f.attachment = a.no) AND (f.partition = p.partition))))
  WHERE (a.detached_at IS NULL);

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

CREATE TABLE fanout.event (
    seq bigint NOT NULL,
    entity_no bigint NOT NULL,
    version bigint NOT NULL,
    occurred_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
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
    looked_at timestamp with time zone[]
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
   FROM ((( SELECT DISTINCT s.lane
           FROM fanout.stream s) n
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
           FROM (UNNEST(f.missing_from, f.missing_to) r(low, high)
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
                  WHERE ((w.lane = n.lane) AND (w.id > COALESCE(f.mark, (0)::bigint)))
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
   FROM (((( SELECT DISTINCT s.lane
           FROM fanout.stream s) n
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
    ended boolean DEFAULT false NOT NULL
)
WITH (fillfactor='50');

CREATE VIEW fanout.blockers AS
( SELECT 'transaction'::text AS kind,
    ('transaction '::text || a.backend_xid) AS what,
    a.pid,
    COALESCE(a.application_name, ''::text) AS held_by,
    a.xact_start AS since
   FROM pg_stat_activity a
  WHERE ((a.backend_xid IS NOT NULL) AND (a.pid <> pg_backend_pid()))
  ORDER BY (age(a.backend_xid)) DESC
 LIMIT 1)
UNION ALL
( SELECT 'snapshot'::text AS kind,
    ('snapshot '::text || a.backend_xmin) AS what,
    a.pid,
    COALESCE(a.application_name, ''::text) AS held_by,
    a.xact_start AS since
   FROM pg_stat_activity a
  WHERE ((a.backend_xmin IS NOT NULL) AND (a.pid <> pg_backend_pid()))
  ORDER BY (age(a.backend_xmin)) DESC
 LIMIT 1)
UNION ALL
 SELECT 'prepared'::text AS kind,
    x.gid AS what,
    NULL::integer AS pid,
    (x.owner)::text AS held_by,
    x.prepared AS since
   FROM pg_prepared_xacts x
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
    a.backend_start AS since
   FROM (((( SELECT s.lane,
            encode(substr(sha256(((((convert_to((current_database())::text, 'UTF8'::name) || '\x00'::bytea) || convert_to(c.nspname, 'UTF8'::name)) || '\x00'::bytea) || convert_to(('lane/'::text || s.lane), 'UTF8'::name))), 1, 8), 'hex'::text) AS key
           FROM (( SELECT DISTINCT t.lane
                   FROM fanout.stream t) s
             CROSS JOIN ( SELECT (n_1.nspname)::text AS nspname
                   FROM (pg_class r
                     JOIN pg_namespace n_1 ON ((n_1.oid = r.relnamespace)))
                  WHERE (r.oid = ('fanout.stream'::regclass)::oid)) c)) w
     JOIN pg_locks k ON (((k.locktype = 'advisory'::text) AND (k.objsubid = 1) AND (k.mode = 'ExclusiveLock'::text) AND k.granted AND ((k.classid)::bigint = ((('x'::text || substr(w.key, 1, 8)))::bit(32))::bigint) AND ((k.objid)::bigint = ((('x'::text || substr(w.key, 9, 8)))::bit(32))::bigint) AND (k.database = ( SELECT d.oid
           FROM pg_database d
          WHERE (d.datname = current_database()))))))
     LEFT JOIN pg_stat_activity a ON ((a.pid = k.pid)))
     LEFT JOIN fanout.node n ON (((n.listener_pid = k.pid) AND (n.listener_start = COALESCE(a.backend_start, n.listener_start)))));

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
            r.seq,
            r.committed_at,
            'parked'::text
           FROM (fanout.attachment a
             CROSS JOIN LATERAL ( SELECT e_1.seq,
                    k.committed_at
                   FROM (fanout.parked_event k
                     CROSS JOIN LATERAL ( SELECT v.seq
                           FROM fanout.event v
                          WHERE ((v.entity_no = k.entity_no) AND (v.version = k.version))
                         LIMIT 1) e_1)
                  WHERE (k.attachment = a.no)
                  ORDER BY k.entity_no, k.version) r)
          WHERE (a.detached_at IS NULL)
        UNION ALL
         SELECT a.child,
            a.no,
            u.event_seq,
            u.written_at,
            'unpublished'::text
           FROM (fanout.attachment a
             JOIN fanout.unpublished u ON ((u.stream = a.stream)))
          WHERE (a.detached_at IS NULL)) b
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
  WHERE (COALESCE(( SELECT g.version
           FROM fanout.gate g
          WHERE ((g.attachment = b.attachment) AND (g.entity_no = e.entity_no))
          ORDER BY g.version DESC
         LIMIT 1), (0)::bigint) < e.version)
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
   FROM fanout.attachment a
  WHERE ((a.detached_at IS NULL) AND (a.needs_rebuild OR (EXISTS ( SELECT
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

ALTER TABLE fanout.entity ALTER COLUMN no ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.entity_no_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

ALTER TABLE fanout.event ALTER COLUMN seq ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME fanout.event_seq_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE fanout.failure (
    attachment integer NOT NULL,
    partition integer NOT NULL,
    failed_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    cause text NOT NULL
)
WITH (fillfactor='50');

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

CREATE TABLE fanout.incarnation (
    no integer NOT NULL,
    system bigint NOT NULL,
    timeline integer NOT NULL,
    began_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    cause text NOT NULL
);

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
    r.needs_rebuild
   FROM (((( SELECT ('lane/'::text || b.lane) AS resource,
            b.waiting AS behind,
            COALESCE(b.age, '00:00:00'::interval) AS late,
            b.silence,
            NULL::bigint AS parked,
            NULL::bigint AS lost,
            NULL::integer AS attachment,
            NULL::integer AS partition,
            NULL::bigint AS unfilled,
            NULL::boolean AS needs_rebuild
           FROM fanout.backlog b
        UNION ALL
         SELECT ((('child/'::text || p.child) || '/'::text) || p.partition),
            ((p.due - p."position") + p.unfilled),
            COALESCE(p.age, '00:00:00'::interval) AS "coalesce",
            NULL::interval,
            (p.parked + p.parked_of_history),
            p.lost,
            p.attachment,
            p.partition,
            p.unfilled,
            p.needs_rebuild
           FROM fanout.progress p) r
     LEFT JOIN fanout.lease l ON ((l.resource = r.resource)))
     LEFT JOIN fanout.node n ON ((n.id = l.node)))
     LEFT JOIN fanout.failure f ON (((f.attachment = r.attachment) AND (f.partition = r.partition))));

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
    cause text NOT NULL
);

CREATE TABLE fanout.predecessor (
    attachment integer NOT NULL,
    partition integer NOT NULL,
    before integer NOT NULL,
    until bigint NOT NULL
);

CREATE TABLE fanout.pruned (
    stream integer NOT NULL,
    before timestamp with time zone NOT NULL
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
    cause text NOT NULL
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
    until timestamp with time zone[] NOT NULL
)
WITH (autovacuum_vacuum_threshold='1000', autovacuum_vacuum_scale_factor='0', vacuum_truncate=off);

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
    CONSTRAINT queue_held_check CHECK (((due_at IS NOT NULL) = (state = ANY (ARRAY['WAITING'::text, 'IN_FLIGHT'::text])))),
    CONSTRAINT queue_held_state_check CHECK ((state = ANY (ARRAY['WAITING'::text, 'IN_FLIGHT'::text, 'BEHIND'::text, 'DEAD'::text])))
)
WITH (autovacuum_vacuum_scale_factor='0.02', vacuum_truncate=off);

CREATE TABLE fanout.queue_instance (
    no bigint NOT NULL,
    change bigint NOT NULL,
    lost bigint DEFAULT 0 NOT NULL,
    discarded bigint DEFAULT 0 NOT NULL,
    registered_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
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
 HAVING (sum(p.entities) > (0)::numeric);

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
   FROM (( SELECT a.child,
            l.event_seq,
            l.committed_at
           FROM ((((fanout.attachment a
             JOIN fanout.stream s ON ((s.no = a.stream)))
             CROSS JOIN LATERAL generate_series(0, (s.partitions - 1)) p(partition))
             LEFT JOIN LATERAL ( SELECT c."position"
                   FROM fanout.cursor c
                  WHERE ((c.attachment = a.no) AND (c.partition = p.partition))
                  ORDER BY c.step DESC
                 LIMIT 1) h ON (true))
             CROSS JOIN LATERAL ( SELECT g.event_seq,
                    g.committed_at
                   FROM fanout.log g
                  WHERE ((g.stream = a.stream) AND (g.partition = p.partition) AND (g."position" >= COALESCE(h."position", (0)::bigint)) AND ((a.delay = '00:00:00'::interval) OR (g.committed_at <= (statement_timestamp() - a.delay))))
                 OFFSET 0) l)
          WHERE ((a.detached_at IS NULL) AND (NOT a.paused))
        UNION ALL
         SELECT a.child,
            u.event_seq,
            u.written_at
           FROM (fanout.unpublished u
             JOIN fanout.attachment a ON ((a.stream = u.stream)))
          WHERE ((a.detached_at IS NULL) AND (NOT a.paused))) w
     CROSS JOIN LATERAL ( SELECT n.tenant
           FROM (fanout.event v
             JOIN fanout.entity n ON ((n.no = v.entity_no)))
          WHERE (v.seq = w.event_seq)
         OFFSET 0) t)
  GROUP BY t.tenant, w.child
UNION ALL
 SELECT i.tenant,
    q.name AS child,
    'item'::text AS work,
    count(*) AS waiting,
    min(w.enqueued_at) AS since
   FROM ((fanout.queue_instance i
     JOIN fanout.queue q ON ((q.no = i.queue)))
     CROSS JOIN LATERAL ( SELECT l.enqueued_at
           FROM fanout.queue_item l
          WHERE ((l.instance = i.no) AND (l.no >= COALESCE(( SELECT f.floor
                   FROM fanout.queue_flight f
                  WHERE (f.instance = i.no)
                  ORDER BY f.step DESC
                 LIMIT 1), (0)::bigint)))
        UNION ALL
         SELECT h.enqueued_at
           FROM fanout.queue_held h
          WHERE ((h.instance = i.no) AND (h.state <> 'DEAD'::text))) w)
  WHERE (i.removed_at IS NULL)
  GROUP BY i.tenant, q.name;

CREATE TABLE public.delivery (
    no bigint NOT NULL,
    child text,
    part text,
    version bigint,
    payload text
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
	(1, 'delayed', 1, NULL, 'd1bfb51b6a3a82e2', 'TRANSACTIONAL', '01:00:00', false, '{"fromBeginning": false}', '2026-12-26 16:39:16.822781+00', false, false, NULL, 0, 0),
	(2, 'north', 1, NULL, '32dfa18c5dc82c01', 'TRANSACTIONAL', '00:00:00', false, '{"filter": "{\"type\": [\"part.*\"], \"where\": [{\"path\": \"payload.site\", \"equals\": \"north\"}]}", "fromBeginning": false}', '2026-12-26 16:39:16.829827+00', false, false, NULL, 0, 0),
	(3, 'orders', 1, NULL, '8460a1063a7b47be', 'QUEUE', '00:00:00', false, '{"fromBeginning": false}', '2026-12-26 16:39:16.83355+00', false, false, NULL, 0, 0),
	(4, 'parking', 1, NULL, '70a665ae99048295', 'TRANSACTIONAL', '00:00:00', false, '{"fromBeginning": false}', '2026-12-26 16:39:16.838123+00', false, false, NULL, 0, 0),
	(5, 'plain', 1, NULL, 'ad379b5ca618f73b', 'PLAIN', '00:00:00', false, '{"fromBeginning": false}', '2026-12-26 16:39:16.841773+00', false, false, NULL, 0, 0),
	(7, 'stock', 1, NULL, '10622e09e9cba664', 'TRANSACTIONAL', '00:00:00', false, '{"fromBeginning": false}', '2026-12-26 16:39:16.847157+00', false, false, NULL, 0, 0),
	(8, 'rebuilt', 1, NULL, 'aea39c04a7d1923c', 'TRANSACTIONAL', '00:00:00', false, '{"fromBeginning": false}', '2026-12-26 16:39:18.301713+00', true, false, NULL, 0, 0);

INSERT INTO fanout.cursor VALUES
	(1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:16.823097+00'),
	(1, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:16.823484+00'),
	(6, 0, 4, 6, 0, 6, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.882022+00'),
	(4, 0, 4, 6, 0, 6, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.895944+00'),
	(2, 0, 4, 6, 0, 6, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.905165+00'),
	(6, 1, 4, 10, 0, 10, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.911599+00'),
	(7, 0, 4, 6, 0, 6, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.920926+00'),
	(3, 1, 4, 10, 0, 10, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.946215+00'),
	(3, 0, 3, 6, 0, 6, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.961738+00'),
	(4, 1, 4, 10, 0, 8, 0, 0, 0, 2, 0, 0, '2026-12-26 16:39:17.96971+00'),
	(2, 1, 4, 10, 0, 2, 0, 0, 8, 0, 0, 0, '2026-12-26 16:39:17.977681+00'),
	(7, 1, 4, 10, 0, 10, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.99349+00'),
	(5, 0, 3, 6, 0, 6, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:17.996605+00'),
	(5, 1, 3, 10, 0, 10, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:18.000872+00'),
	(8, 0, 1, 6, 6, 0, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:18.456149+00'),
	(8, 1, 1, 10, 10, 0, 0, 0, 0, 0, 0, 0, '2026-12-26 16:39:18.460918+00');

INSERT INTO fanout.entity OVERRIDING SYSTEM VALUE VALUES
	(1, 3, NULL, false, 'default', 'part', 'p0', NULL),
	(2, 3, NULL, false, 'default', 'part', 'p1', NULL),
	(3, 3, NULL, false, 'default', 'part', 'p2', NULL),
	(4, 3, NULL, false, 'default', 'part', 'p3', NULL),
	(5, 3, NULL, false, 'default', 'part', 'p4', NULL),
	(6, 3, NULL, false, 'default', 'part', 'p5', NULL),
	(7, 3, NULL, false, 'default', 'part', 'p6', NULL),
	(8, 3, NULL, false, 'default', 'part', 'p7', NULL);

INSERT INTO fanout.event OVERRIDING SYSTEM VALUE VALUES
	(1, 1, 1, '2026-12-26 16:39:17.115089+00', '3398ed4e-9249-4c58-9694-6e8ef098cd80', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 10}', NULL),
	(2, 2, 1, '2026-12-26 16:39:17.116747+00', '015dc8a1-24a0-4535-9d6c-11fde96413e3', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 10}', NULL),
	(3, 3, 1, '2026-12-26 16:39:17.117119+00', 'f1cbe279-2d35-4ee0-836a-ecbfe86f15a9', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 10}', NULL),
	(4, 4, 1, '2026-12-26 16:39:17.117428+00', '8c3a3d14-3e98-4218-82fb-e1c91facfa01', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 10}', NULL),
	(5, 5, 1, '2026-12-26 16:39:17.117697+00', '5ada41e0-19f1-4b58-b6cc-1b4643c23a30', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 10}', NULL),
	(6, 6, 1, '2026-12-26 16:39:17.118109+00', '4fafea7c-3306-4ea9-8c61-4e86508b1fa1', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 10}', NULL),
	(7, 7, 1, '2026-12-26 16:39:17.118353+00', 'eed99366-18dd-4efb-a9fc-37e083424fb0', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 10}', NULL),
	(8, 8, 1, '2026-12-26 16:39:17.118459+00', '17ce287c-b89b-40fd-a55b-b3379368bf22', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 10}', NULL),
	(9, 1, 2, '2026-12-26 16:39:17.137707+00', '6aa2cc22-4b85-4a66-9421-f581a5687e4c', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 20}', NULL),
	(10, 2, 2, '2026-12-26 16:39:17.138043+00', '18d78e8d-1bde-474c-ba16-6b4953519d5b', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 20}', NULL),
	(11, 3, 2, '2026-12-26 16:39:17.138199+00', 'f3eb8790-d1ee-4340-aa1d-d802e75711b0', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 20}', NULL),
	(12, 4, 2, '2026-12-26 16:39:17.138351+00', 'a090638d-3fe0-4955-a47e-051742e05131', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 20}', NULL),
	(13, 5, 2, '2026-12-26 16:39:17.138447+00', 'cb3aafde-2822-448b-849e-6b4cebdbdce5', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 20}', NULL),
	(14, 6, 2, '2026-12-26 16:39:17.138536+00', 'bfec6ded-e73a-43be-a518-e5e31f9b9e17', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 20}', NULL),
	(15, 7, 2, '2026-12-26 16:39:17.138625+00', '86ddd7ff-de13-46e5-9089-7c9bfae041a7', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 20}', NULL),
	(16, 8, 2, '2026-12-26 16:39:17.13871+00', '9dce2bcc-4e2d-46b9-b8eb-7cb745249719', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 20}', NULL),
	(17, 1, 3, '2026-12-26 16:39:20.636102+00', '01bd0d46-af46-49d9-b2b8-6276eb569c3b', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 30}', NULL),
	(18, 2, 3, '2026-12-26 16:39:20.6364+00', 'f9e271b0-1289-48d8-8630-41d98bad093c', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 30}', NULL),
	(19, 3, 3, '2026-12-26 16:39:20.636592+00', '127e9822-f47a-40ff-90ef-dd7a3b60bd14', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 30}', NULL),
	(20, 4, 3, '2026-12-26 16:39:20.636751+00', '107cd4a0-eeaf-4255-9a31-5dfe52552303', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 30}', NULL),
	(21, 5, 3, '2026-12-26 16:39:20.636905+00', 'c9556a99-6dc8-4de9-9e11-229e1b2462fc', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 30}', NULL),
	(22, 6, 3, '2026-12-26 16:39:20.637044+00', 'd9c0b498-96d0-45f5-aacd-55c632b066b9', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 30}', NULL),
	(23, 7, 3, '2026-12-26 16:39:20.637186+00', 'fad1bca4-cdc5-4b64-92f7-689056ac0fb3', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "north", "pieces": 30}', NULL),
	(24, 8, 3, '2026-12-26 16:39:20.637362+00', '3690f020-e14f-449b-b103-223eb639be65', 31, NULL, false, 'part.counted', '{1}', NULL, '{"site": "south", "pieces": 30}', NULL);

INSERT INTO fanout.flyway_schema_history VALUES
	(1, '1', 'outbox relay projections', 'SQL', 'V1__outbox_relay_projections.sql', -1062287801, 'postgres', '2026-12-26 16:39:16.12957', 91, true),
	(2, '2', 'queues', 'SQL', 'V2__queues.sql', 941983931, 'postgres', '2026-12-26 16:39:16.423692', 35, true),
	(3, '3', 'claims', 'SQL', 'V3__claims.sql', -1770697052, 'postgres', '2026-12-26 16:39:16.490647', 25, true),
	(4, '4', 'rebuild', 'SQL', 'V4__rebuild.sql', 656627119, 'postgres', '2026-12-26 16:39:16.552737', 17, true),
	(5, '5', 'views', 'SQL', 'V5__views.sql', 2059178500, 'postgres', '2026-12-26 16:39:16.585662', 56, true),
	(6, '6', 'tenants', 'SQL', 'V6__tenants.sql', 1767814554, 'postgres', '2026-12-26 16:39:16.683884', 14, true),
	(7, '7', 'rollup', 'SQL', 'V7__rollup.sql', 656444846, 'postgres', '2026-12-26 16:39:16.712601', 18, true);

INSERT INTO fanout.frontier OVERRIDING SYSTEM VALUE VALUES
	(0, 1, 0, '{}', '{}', '2026-12-26 16:39:17.454872+00'),
	(0, 2, 4, '{}', '{}', '2026-12-26 16:39:17.663433+00'),
	(0, 3, 8, '{}', '{}', '2026-12-26 16:39:17.740392+00'),
	(0, 4, 12, '{}', '{}', '2026-12-26 16:39:17.813718+00'),
	(0, 5, 16, '{}', '{}', '2026-12-26 16:39:17.813718+00');

INSERT INTO fanout.gate VALUES
	(1, 2, 6),
	(3, 2, 6),
	(1, 2, 2),
	(3, 2, 2),
	(1, 2, 7),
	(3, 2, 7),
	(1, 2, 4),
	(3, 2, 4),
	(2, 2, 3),
	(4, 2, 3),
	(6, 2, 6),
	(4, 2, 6),
	(2, 2, 6),
	(7, 2, 6),
	(5, 2, 6),
	(5, 2, 4),
	(2, 2, 7),
	(4, 2, 7),
	(5, 2, 2),
	(8, 2, 6),
	(5, 2, 7),
	(8, 2, 3),
	(7, 2, 3),
	(6, 2, 3),
	(3, 2, 5),
	(1, 2, 5),
	(3, 2, 3),
	(1, 2, 3),
	(5, 2, 3),
	(2, 2, 5),
	(6, 2, 4),
	(4, 2, 4),
	(8, 2, 4),
	(7, 2, 4),
	(7, 2, 2),
	(8, 2, 7),
	(7, 2, 7),
	(6, 2, 7),
	(5, 2, 5),
	(6, 2, 5),
	(4, 2, 5),
	(8, 2, 5),
	(7, 2, 5),
	(1, 2, 8),
	(3, 2, 8),
	(2, 2, 8),
	(4, 2, 8);

INSERT INTO fanout.incarnation VALUES
	(0, 7723653142143463543, 1, '2026-12-26 16:39:16.375665+00', 'created');

INSERT INTO fanout.lease VALUES
	('child/rebuilt/0', 1, 3, false),
	('child/rebuilt/1', 1, 3, false),
	('child/plain/1', NULL, 1, false),
	('child/plain/0', NULL, 1, false),
	('child/parking/1', NULL, 1, false),
	('child/parking/0', NULL, 1, false),
	('child/orders/1', NULL, 1, false),
	('rebuild/rebuilt', NULL, 2, false),
	('child/north/1', NULL, 1, false),
	('child/orders/0', NULL, 1, false),
	('child/north/0', NULL, 1, false),
	('child/delayed/0', NULL, 1, false),
	('child/delayed/1', NULL, 1, false),
	('child/stock/1', NULL, 1, false),
	('child/stock/0', NULL, 1, false),
	('lane/0', NULL, 1, false),
	('retention', NULL, 1, false);

INSERT INTO fanout.log VALUES
	(1, 0, 0, 1, '2026-12-26 16:39:17.464513+00', NULL),
	(1, 0, 1, 3, '2026-12-26 16:39:17.464513+00', NULL),
	(1, 1, 0, 2, '2026-12-26 16:39:17.464513+00', NULL),
	(1, 1, 1, 4, '2026-12-26 16:39:17.464513+00', NULL),
	(1, 0, 2, 5, '2026-12-26 16:39:17.676739+00', NULL),
	(1, 1, 2, 6, '2026-12-26 16:39:17.676739+00', NULL),
	(1, 1, 3, 7, '2026-12-26 16:39:17.676739+00', NULL),
	(1, 1, 4, 8, '2026-12-26 16:39:17.676739+00', NULL),
	(1, 0, 3, 9, '2026-12-26 16:39:17.748278+00', NULL),
	(1, 0, 4, 11, '2026-12-26 16:39:17.748278+00', NULL),
	(1, 1, 5, 10, '2026-12-26 16:39:17.748278+00', NULL),
	(1, 1, 6, 12, '2026-12-26 16:39:17.748278+00', NULL),
	(1, 0, 5, 13, '2026-12-26 16:39:17.824947+00', NULL),
	(1, 1, 7, 14, '2026-12-26 16:39:17.824947+00', NULL),
	(1, 1, 8, 15, '2026-12-26 16:39:17.824947+00', NULL),
	(1, 1, 9, 16, '2026-12-26 16:39:17.824947+00', NULL);

INSERT INTO fanout.node OVERRIDING SYSTEM VALUE VALUES
	(1, 'stock', 8, '00:00:03', '{}', '2026-12-26 16:39:17.005031+00', NULL, NULL, '{"2026-12-26 16:39:19.450531+00",NULL,NULL,NULL,NULL,NULL,NULL,NULL}');

INSERT INTO fanout.outbox VALUES
	(17, 17, 0, 1, 0, '2026-12-26 16:39:20.636188+00'),
	(18, 18, 0, 1, 1, '2026-12-26 16:39:20.636453+00'),
	(19, 19, 0, 1, 0, '2026-12-26 16:39:20.636636+00'),
	(20, 20, 0, 1, 1, '2026-12-26 16:39:20.636791+00'),
	(21, 21, 0, 1, 0, '2026-12-26 16:39:20.636941+00'),
	(22, 22, 0, 1, 1, '2026-12-26 16:39:20.637082+00'),
	(23, 23, 0, 1, 1, '2026-12-26 16:39:20.637224+00'),
	(24, 24, 0, 1, 1, '2026-12-26 16:39:20.6374+00');

INSERT INTO fanout.parked_entity VALUES
	(4, 2, 1, 1, 0, 1, '2026-12-26 16:39:17.805795+00', '2026-12-26 16:39:17.805795+00', NULL, NULL, NULL, 'unknown supplier');

INSERT INTO fanout.parked_event VALUES
	(2, 1, 0, '2026-12-26 16:39:17.464513+00', 4, 1, false, NULL),
	(2, 2, 5, '2026-12-26 16:39:17.748278+00', 4, 1, false, NULL);

INSERT INTO fanout.predecessor VALUES
	(8, 0, 6, 6),
	(8, 1, 6, 10);

INSERT INTO fanout.queue OVERRIDING SYSTEM VALUE VALUES
	(1, 'orders');

INSERT INTO fanout.queue_delivered VALUES
	(2, 1, 1, 0, 1, 0, 'default'),
	(1, 1, 1, 0, 1, 0, 'default'),
	(2, 3, 1, 1, 1, 0, 'default'),
	(1, 3, 1, 1, 1, 0, 'default'),
	(1, 2, 1, 0, 1, 1, 'default'),
	(1, 4, 1, 1, 1, 1, 'default'),
	(1, 6, 1, 2, 1, 1, 'default'),
	(2, 7, 1, 3, 1, 1, 'default'),
	(1, 7, 1, 3, 1, 1, 'default'),
	(1, 8, 1, 4, 1, 1, 'default'),
	(2, 5, 1, 2, 1, 0, 'default'),
	(1, 5, 1, 2, 1, 0, 'default'),
	(1, 2, 2, 5, 1, 1, 'default'),
	(1, 4, 2, 6, 1, 1, 'default'),
	(1, 6, 2, 7, 1, 1, 'default'),
	(2, 7, 2, 8, 1, 1, 'default'),
	(1, 7, 2, 8, 1, 1, 'default'),
	(1, 8, 2, 9, 1, 1, 'default'),
	(2, 1, 2, 3, 1, 0, 'default'),
	(1, 1, 2, 3, 1, 0, 'default'),
	(2, 3, 2, 4, 1, 0, 'default'),
	(1, 3, 2, 4, 1, 0, 'default'),
	(2, 5, 2, 5, 1, 0, 'default'),
	(1, 5, 2, 5, 1, 0, 'default');

INSERT INTO fanout.queue_flight VALUES
	(2, 0, 0, '{}', '{}'),
	(1, 1, 2, '{2,4,5,6,7,9,10,12,13,14,15,17,18,20,22,24}', '{"2026-12-26 16:49:18.051071+00"}');

INSERT INTO fanout.queue_held VALUES
	(1, 13, 2, 2, '2026-12-26 16:39:17.868549+00', '2026-12-26 16:39:18.112432+00', '2026-12-26 16:39:18.112018+00', 1, 0, 'WAITING', 'default', NULL),
	(1, 14, 4, 2, '2026-12-26 16:39:17.868563+00', '2026-12-26 16:39:18.114975+00', '2026-12-26 16:39:18.1145+00', 1, 0, 'WAITING', 'default', NULL),
	(1, 15, 6, 2, '2026-12-26 16:39:17.948046+00', '2026-12-26 16:39:18.116513+00', '2026-12-26 16:39:18.116093+00', 1, 0, 'WAITING', 'default', NULL),
	(1, 17, 7, 2, '2026-12-26 16:39:17.948129+00', '2026-12-26 16:39:18.117884+00', '2026-12-26 16:39:18.117493+00', 1, 0, 'WAITING', 'default', NULL),
	(1, 18, 8, 2, '2026-12-26 16:39:17.94815+00', '2026-12-26 16:39:18.119234+00', '2026-12-26 16:39:18.118863+00', 1, 0, 'WAITING', 'default', NULL),
	(1, 22, 3, 2, '2026-12-26 16:39:17.963177+00', '2026-12-26 16:39:18.121737+00', '2026-12-26 16:39:18.121408+00', 1, 0, 'WAITING', 'default', NULL),
	(1, 24, 5, 2, '2026-12-26 16:39:17.963929+00', '2026-12-26 16:39:18.122833+00', '2026-12-26 16:39:18.122512+00', 1, 0, 'WAITING', 'default', NULL),
	(1, 5, 2, 1, '2026-12-26 16:39:17.698451+00', '2026-12-26 16:39:18.246894+00', NULL, 2, 2, 'DEAD', 'default', 'out of stock'),
	(1, 6, 4, 1, '2026-12-26 16:39:17.698516+00', '2026-12-26 16:39:18.248953+00', '2026-12-26 16:39:18.248419+00', 2, 0, 'WAITING', 'default', NULL),
	(1, 7, 6, 1, '2026-12-26 16:39:17.777537+00', '2026-12-26 16:39:18.250473+00', '2026-12-26 16:39:18.249955+00', 2, 0, 'WAITING', 'default', NULL),
	(1, 9, 7, 1, '2026-12-26 16:39:17.777549+00', '2026-12-26 16:39:18.251851+00', '2026-12-26 16:39:18.251366+00', 2, 0, 'WAITING', 'default', NULL),
	(1, 10, 8, 1, '2026-12-26 16:39:17.777551+00', '2026-12-26 16:39:18.253211+00', '2026-12-26 16:39:18.252719+00', 2, 0, 'WAITING', 'default', NULL),
	(1, 12, 5, 1, '2026-12-26 16:39:17.851734+00', '2026-12-26 16:39:18.254462+00', '2026-12-26 16:39:18.254071+00', 2, 0, 'WAITING', 'default', NULL),
	(1, 20, 1, 2, '2026-12-26 16:39:17.963171+00', '2026-12-26 16:39:18.255632+00', '2026-12-26 16:39:18.255238+00', 2, 0, 'WAITING', 'default', NULL);

INSERT INTO fanout.queue_instance OVERRIDING SYSTEM VALUE VALUES
	(1, 1, 0, 0, '2026-12-26 16:39:16.906268+00', NULL, 1, 100, 2147483647, false, 'FIFO', 'default', 'all', '{}', NULL, NULL),
	(2, 2, 0, 0, '2026-12-26 16:39:16.914351+00', NULL, 1, 100, 2147483647, false, 'FIFO', 'default', 'north', '{"type": ["part.*"], "where": [{"path": "payload.site", "equals": "north"}]}', NULL, NULL);

INSERT INTO fanout.queue_item OVERRIDING SYSTEM VALUE VALUES
	(2, 1, 1, 1, '2026-12-26 16:39:17.642339+00', 'default'),
	(2, 3, 3, 1, '2026-12-26 16:39:17.642547+00', 'default'),
	(1, 4, 3, 1, '2026-12-26 16:39:17.64255+00', 'default'),
	(2, 8, 7, 1, '2026-12-26 16:39:17.777546+00', 'default'),
	(2, 11, 5, 1, '2026-12-26 16:39:17.851662+00', 'default'),
	(2, 16, 7, 2, '2026-12-26 16:39:17.948123+00', 'default'),
	(2, 19, 1, 2, '2026-12-26 16:39:17.963105+00', 'default'),
	(2, 21, 3, 2, '2026-12-26 16:39:17.963175+00', 'default'),
	(2, 23, 5, 2, '2026-12-26 16:39:17.96318+00', 'default');

INSERT INTO fanout.rebuild OVERRIDING SYSTEM VALUE VALUES
	(1, 'rebuilt', 8, 0, 0, 'IN_PLACE', 'FILLING', false, false, 8, 16, NULL, '2026-12-26 16:39:18.310144+00', NULL);

INSERT INTO fanout.rebuild_place VALUES
	(1, 0, 1, 3, 9223372036854775807, 4, 4, false),
	(1, 1, 1, 4, 9223372036854775807, 4, 4, false);

INSERT INTO fanout.rollup_member VALUES
	(1, 2, 'stock', 'default', 'part', 'p0', 'north', 20),
	(1, 2, 'stock', 'default', 'part', 'p2', 'north', 20),
	(1, 2, 'stock', 'default', 'part', 'p4', 'north', 20),
	(1, 2, 'stock', 'default', 'part', 'p1', 'south', 20),
	(1, 2, 'stock', 'default', 'part', 'p3', 'south', 20),
	(1, 2, 'stock', 'default', 'part', 'p5', 'south', 20),
	(1, 2, 'stock', 'default', 'part', 'p6', 'north', 20),
	(1, 2, 'stock', 'default', 'part', 'p7', 'south', 20);

INSERT INTO fanout.rollup_part OVERRIDING SYSTEM VALUE VALUES
	(4, 3, 'stock', 'default', 'north', 50),
	(9, 1, 'stock', 'default', 'north', 30),
	(10, 4, 'stock', 'default', 'south', 80);

INSERT INTO fanout.stream OVERRIDING SYSTEM VALUE VALUES
	(1, 'parts', 2, 'entity-1', '{part}', 0, '168:00:00');

INSERT INTO public.delivery OVERRIDING SYSTEM VALUE VALUES
	(1, 'parking', 'p0', 1, '{"site": "north", "pieces": 10}'),
	(4, 'parking', 'p2', 1, '{"site": "north", "pieces": 10}'),
	(5, 'north', 'p0', 1, '{"site": "north", "pieces": 10}'),
	(6, 'plain', 'p0', 1, '{"site": "north", "pieces": 10}'),
	(7, 'plain', 'p2', 1, '{"site": "north", "pieces": 10}'),
	(8, 'north', 'p2', 1, '{"site": "north", "pieces": 10}'),
	(12, 'parking', 'p3', 1, '{"site": "south", "pieces": 10}'),
	(13, 'north', 'p4', 1, '{"site": "north", "pieces": 10}'),
	(14, 'parking', 'p4', 1, '{"site": "north", "pieces": 10}'),
	(15, 'north', 'p6', 1, '{"site": "north", "pieces": 10}'),
	(16, 'plain', 'p1', 1, '{"site": "south", "pieces": 10}'),
	(17, 'plain', 'p3', 1, '{"site": "south", "pieces": 10}'),
	(23, 'parking', 'p0', 2, '{"site": "north", "pieces": 20}'),
	(24, 'north', 'p0', 2, '{"site": "north", "pieces": 20}'),
	(25, 'north', 'p2', 2, '{"site": "north", "pieces": 20}'),
	(26, 'parking', 'p2', 2, '{"site": "north", "pieces": 20}'),
	(27, 'plain', 'p4', 1, '{"site": "north", "pieces": 10}'),
	(29, 'plain', 'p0', 2, '{"site": "north", "pieces": 20}'),
	(30, 'north', 'p4', 2, '{"site": "north", "pieces": 20}'),
	(35, 'parking', 'p4', 2, '{"site": "north", "pieces": 20}'),
	(36, 'plain', 'p2', 2, '{"site": "north", "pieces": 20}'),
	(37, 'parking', 'p5', 1, '{"site": "south", "pieces": 10}'),
	(39, 'parking', 'p6', 1, '{"site": "north", "pieces": 10}'),
	(40, 'parking', 'p7', 1, '{"site": "south", "pieces": 10}'),
	(41, 'plain', 'p5', 1, '{"site": "south", "pieces": 10}'),
	(42, 'plain', 'p6', 1, '{"site": "north", "pieces": 10}'),
	(43, 'parking', 'p3', 2, '{"site": "south", "pieces": 20}'),
	(44, 'plain', 'p7', 1, '{"site": "south", "pieces": 10}'),
	(45, 'plain', 'p1', 2, '{"site": "south", "pieces": 20}'),
	(46, 'north', 'p6', 2, '{"site": "north", "pieces": 20}'),
	(47, 'parking', 'p5', 2, '{"site": "south", "pieces": 20}'),
	(48, 'parking', 'p6', 2, '{"site": "north", "pieces": 20}'),
	(49, 'parking', 'p7', 2, '{"site": "south", "pieces": 20}'),
	(50, 'plain', 'p4', 2, '{"site": "north", "pieces": 20}'),
	(51, 'plain', 'p3', 2, '{"site": "south", "pieces": 20}'),
	(52, 'plain', 'p5', 2, '{"site": "south", "pieces": 20}'),
	(53, 'plain', 'p6', 2, '{"site": "north", "pieces": 20}'),
	(54, 'plain', 'p7', 2, '{"site": "south", "pieces": 20}'),
	(55, 'rebuilt', 'p0', 1, '{"site": "north", "pieces": 10}'),
	(56, 'rebuilt', 'p1', 1, '{"site": "south", "pieces": 10}'),
	(57, 'rebuilt', 'p0', 2, '{"site": "north", "pieces": 20}'),
	(58, 'rebuilt', 'p2', 1, '{"site": "north", "pieces": 10}'),
	(59, 'rebuilt', 'p1', 2, '{"site": "south", "pieces": 20}'),
	(60, 'rebuilt', 'p3', 1, '{"site": "south", "pieces": 10}'),
	(61, 'rebuilt', 'p2', 2, '{"site": "north", "pieces": 20}'),
	(62, 'rebuilt', 'p3', 2, '{"site": "south", "pieces": 20}');

SELECT pg_catalog.setval('fanout.attachment_no_seq', 8, true);

SELECT pg_catalog.setval('fanout.entity_no_seq', 8, true);

SELECT pg_catalog.setval('fanout.event_seq_seq', 24, true);

SELECT pg_catalog.setval('fanout.frontier_no_seq', 5, true);

SELECT pg_catalog.setval('fanout.node_id_seq', 1, true);

SELECT pg_catalog.setval('fanout.outbox_lane_0', 24, true);

SELECT pg_catalog.setval('fanout.outbox_lane_1', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_2', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_3', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_4', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_5', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_6', 1, false);

SELECT pg_catalog.setval('fanout.outbox_lane_7', 1, false);

SELECT pg_catalog.setval('fanout.queue_change', 2, true);

SELECT pg_catalog.setval('fanout.queue_instance_no_seq', 2, true);

SELECT pg_catalog.setval('fanout.queue_item_no_seq', 24, true);

SELECT pg_catalog.setval('fanout.queue_no_seq', 2, true);

SELECT pg_catalog.setval('fanout.rebuild_no_seq', 1, true);

SELECT pg_catalog.setval('fanout.rollup_part_no_seq', 10, true);

SELECT pg_catalog.setval('fanout.stream_no_seq', 1, true);

SELECT pg_catalog.setval('public.delivery_no_seq', 64, true);

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_child_key UNIQUE (child);

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.cursor
    ADD CONSTRAINT cursor_pkey PRIMARY KEY (attachment, partition, step);

ALTER TABLE ONLY fanout.entity
    ADD CONSTRAINT entity_pkey PRIMARY KEY (no, tenant);

ALTER TABLE ONLY fanout.entity
    ADD CONSTRAINT entity_tenant_type_id_key UNIQUE (tenant, type, id);

ALTER TABLE ONLY fanout.event
    ADD CONSTRAINT event_entity_no_version_key UNIQUE (entity_no, version);

ALTER TABLE ONLY fanout.event
    ADD CONSTRAINT event_pkey PRIMARY KEY (seq);

ALTER TABLE ONLY fanout.failure
    ADD CONSTRAINT failure_pkey PRIMARY KEY (attachment, partition);

ALTER TABLE ONLY fanout.flyway_schema_history
    ADD CONSTRAINT flyway_schema_history_pk PRIMARY KEY (installed_rank);

ALTER TABLE ONLY fanout.frontier
    ADD CONSTRAINT frontier_pkey PRIMARY KEY (lane, no);

ALTER TABLE ONLY fanout.gate
    ADD CONSTRAINT gate_pkey PRIMARY KEY (attachment, entity_no, version);

ALTER TABLE ONLY fanout.incarnation
    ADD CONSTRAINT incarnation_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.lease
    ADD CONSTRAINT lease_pkey PRIMARY KEY (resource);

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

ALTER TABLE ONLY fanout.pruned
    ADD CONSTRAINT pruned_pkey PRIMARY KEY (stream);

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

ALTER TABLE ONLY fanout.queue_undecided
    ADD CONSTRAINT queue_undecided_pkey PRIMARY KEY (instance, entity_no, version);

ALTER TABLE ONLY fanout.rebuild
    ADD CONSTRAINT rebuild_child_key UNIQUE (child);

ALTER TABLE ONLY fanout.rebuild
    ADD CONSTRAINT rebuild_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.rebuild_place
    ADD CONSTRAINT rebuild_place_pkey PRIMARY KEY (rebuild, partition, step);

ALTER TABLE ONLY fanout.rollup_member
    ADD CONSTRAINT rollup_member_pkey PRIMARY KEY (rollup, tenant, type, id, replaced);

ALTER TABLE ONLY fanout.rollup_part
    ADD CONSTRAINT rollup_part_pkey PRIMARY KEY (rollup, tenant, group_id, no);

ALTER TABLE ONLY fanout.stream
    ADD CONSTRAINT stream_name_key UNIQUE (name);

ALTER TABLE ONLY fanout.stream
    ADD CONSTRAINT stream_pkey PRIMARY KEY (no);

ALTER TABLE ONLY fanout.tenant_log
    ADD CONSTRAINT tenant_log_pkey PRIMARY KEY (stream, tenant, tenant_seq);

CREATE UNIQUE INDEX attachment_target ON fanout.attachment USING btree (target) WHERE (detached_at IS NULL);

CREATE UNIQUE INDEX event_key ON fanout.event USING btree (entity_no, key) WHERE (key IS NOT NULL);

CREATE INDEX flyway_schema_history_s_idx ON fanout.flyway_schema_history USING btree (success);

CREATE INDEX parked_entity_wish ON fanout.parked_entity USING btree (attachment, partition, asked_at, entity_no) WHERE (wish IS NOT NULL);

CREATE INDEX parked_event_of_history ON fanout.parked_event USING btree (attachment, partition, "position") WHERE ("position" >= '4611686018427387904'::bigint);

CREATE INDEX queue_behind_asked ON fanout.queue_behind USING btree (attachment, partition) WHERE (state = 'CATCHING_UP'::text);

CREATE INDEX queue_behind_instance ON fanout.queue_behind USING btree (instance);

CREATE INDEX queue_block_place ON fanout.queue_block USING btree (queue, partition);

CREATE INDEX queue_delivered_place ON fanout.queue_delivered USING btree (stream, partition, "position");

CREATE INDEX queue_held_dead ON fanout.queue_held USING btree (instance, held_at, no) WHERE (state = 'DEAD'::text);

CREATE INDEX queue_held_due ON fanout.queue_held USING btree (instance, state, due_at) WHERE (due_at IS NOT NULL);

CREATE INDEX queue_held_entity ON fanout.queue_held USING btree (instance, entity_no, no) WHERE (state <> 'DEAD'::text);

CREATE INDEX queue_held_flight ON fanout.queue_held USING btree (instance, entity_no, no) WHERE (state = 'IN_FLIGHT'::text);

CREATE UNIQUE INDEX queue_instance_change ON fanout.queue_instance USING btree (queue, change);

CREATE INDEX queue_instance_function ON fanout.queue_instance USING btree (queue, function) WHERE ((removed_at IS NULL) AND (function IS NOT NULL));

CREATE UNIQUE INDEX queue_instance_id ON fanout.queue_instance USING btree (queue, tenant, id) WHERE (removed_at IS NULL);

CREATE INDEX queue_instance_removed ON fanout.queue_instance USING btree (removed_at) WHERE (removed_at IS NOT NULL);

CREATE INDEX rollup_member_amount ON fanout.rollup_member USING btree (rollup, tenant, group_id, amount) WHERE (group_id IS NOT NULL);

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_stream_fkey FOREIGN KEY (stream) REFERENCES fanout.stream(no);

ALTER TABLE ONLY fanout.attachment
    ADD CONSTRAINT attachment_target_fkey FOREIGN KEY (target) REFERENCES fanout.stream(no);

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

ALTER TABLE ONLY fanout.queue_undecided
    ADD CONSTRAINT queue_undecided_instance_entity_no_fkey FOREIGN KEY (instance, entity_no) REFERENCES fanout.queue_block(instance, entity_no) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.rebuild_place
    ADD CONSTRAINT rebuild_place_rebuild_fkey FOREIGN KEY (rebuild) REFERENCES fanout.rebuild(no) ON DELETE CASCADE;

ALTER TABLE ONLY fanout.tenant_log
    ADD CONSTRAINT tenant_log_entity_no_tenant_fkey FOREIGN KEY (entity_no, tenant) REFERENCES fanout.entity(no, tenant);

