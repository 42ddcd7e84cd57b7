-- fanout: lets a stream include other streams of its lane. The relay copies their records, and the history's readers accept their
-- events. Appends and stored events do not change. The first use raises the required version to 47.

alter table ${schema}.stream
    add column sources  integer[] not null default '{}', -- as declared; only grows, and only at its end (is_copied)
    add column included integer[] not null default '{}', -- the sources that are in effect
    add column boundary bigint    not null default 0;    -- the highest seq when either array last changed

-- As in V22, and with the gates below a stream that includes the pruned one.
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

-- Returns whether the relay copies an outbox row of p_source into p_stream. Of an event's rows it copies that of the first source, and
-- none if the event has a row for p_stream. The rule needs no memory, because the rows can fall into different batches.
create function ${schema}.is_copied(p_stream integer, p_included integer[], p_source integer, p_route integer[]) returns boolean
language sql immutable as $$
    select p_source = any (p_included) and not p_route && (p_stream || p_included)[1 : pg_catalog.array_position(p_included, p_source)]
$$;

-- publish_few as in V14, for a lane whose streams p_sources are included in others. Other lanes keep that one.
create function ${schema}.publish_few(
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

grant execute on function ${schema}.is_copied, ${schema}.publish_few(integer[], integer[], bigint[], integer, bigint, bigint[], bigint[],
    integer, integer, bigint, boolean, integer[], integer[]) to public;
