-- fanout: changing the number of partitions.
--
-- A repartition seals a stream's current partition set and adds a set of new partitions with the next numbers. stream.partitions counts the
-- partitions of all sets, so cursors, leases, retention and the views cover sealed partitions too. The interface Repartitioning has the design.

-- Running nodes lock these tables in different orders. A lock wait that is shorter than deadlock_timeout keeps the migration and their
-- transactions from being aborted. After the last attempt, the statements below wait as usual.
do $$
declare
    v_timeout text := pg_catalog.current_setting('lock_timeout');
begin
    perform pg_catalog.set_config('lock_timeout', '200ms', true);
    for attempt in 1 .. 25 loop
        begin
            lock table ${schema}.node, ${schema}.stream, ${schema}.attachment in access exclusive mode;
            exit;
        exception when lock_not_available then
            perform pg_catalog.pg_sleep(0.05);
        end;
    end loop;
    perform pg_catalog.set_config('lock_timeout', v_timeout, true);
end
$$;

-- The sizes of the sealed partition sets, oldest first. The remaining partitions are the current set.
alter table ${schema}.stream add column sealed_sets integer[] not null default '{}';

-- The index of the partition set that the attachment reads, from 0. It has a barrier while that set is sealed.
alter table ${schema}.attachment add column reading_set integer not null default 0;

-- False for a node of an earlier release, which would publish to sealed partitions and ignore barriers.
alter table ${schema}.node add column knows_sets boolean not null default false;

-- Returns the lowest partition of a set. The set after the current one starts at the number of partitions.
create function ${schema}.set_start(p_stream ${schema}.stream, p_set integer) returns integer
language plpgsql immutable strict as $$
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

-- Returns the number of partitions that a stream publishes to.
create function ${schema}.current_set_size(p_stream ${schema}.stream) returns integer
language sql immutable as $$
    select p_stream.partitions - ${schema}.set_start(p_stream, pg_catalog.cardinality(p_stream.sealed_sets))
$$;

-- Returns an entity's partition in a set, like PartitionFunction.
create function ${schema}.set_partition(p_stream ${schema}.stream, p_set integer, p_tenant text, p_type text, p_id text) returns integer
language plpgsql stable strict as $$
declare
    v_start integer := ${schema}.set_start(p_stream, p_set);
begin
    return v_start + ${schema}.hash_partition(
        p_stream.partitioner, ${schema}.set_start(p_stream, p_set + 1) - v_start, p_tenant, p_type, p_id);
end
$$;

-- Returns the value of outbox.partition for an entity's events. For a stream that was never repartitioned, that is the partition.
-- Otherwise it is size * 65536 + the hash's remainder by that size, where size is that of the set that the writer knows (OutboxPartition).
create or replace function ${schema}.append_partition(p_stream ${schema}.stream, p_tenant text, p_type text, p_id text) returns integer
language sql stable as $$
    select case when p_stream.sealed_sets = '{}'
        then ${schema}.hash_partition(p_stream.partitioner, p_stream.partitions, p_tenant, p_type, p_id)
        else ${schema}.current_set_size(p_stream) * 65536
             + ${schema}.hash_partition(p_stream.partitioner, ${schema}.current_set_size(p_stream), p_tenant, p_type, p_id)
    end
$$;

-- Returns the partition of an outbox row in its stream's current set. The hash is slow, so it is computed again only if the row does not
-- name the size of that set: the row was written before a repartition, with an outdated layout, or by an earlier release.
-- Returns 0 if the stream or the event no longer exists.
create function ${schema}.reroute(p_stream integer, p_partition integer, p_event_seq bigint) returns integer
language plpgsql stable strict as $$
declare
    v_stream ${schema}.stream;
    v_size   integer;
    v_entity record;
begin
    select * into v_stream from ${schema}.stream s where s.no = p_stream;
    v_size := ${schema}.current_set_size(v_stream);
    if p_partition / 65536 = v_size then
        return v_stream.partitions - v_size + p_partition % 65536;
    end if;
    select n.tenant, n.type, n.id into v_entity
      from ${schema}.event v
     cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = v.entity_no limit 1) n
     where v.seq = p_event_seq;
    return coalesce(
        v_stream.partitions - v_size + ${schema}.hash_partition(v_stream.partitioner, v_size, v_entity.tenant, v_entity.type, v_entity.id), 0);
end
$$;

-- Returns the partition to which an outbox row is published. It reads no table for a stream that was never repartitioned, unless the row
-- was written with a layout that a restore has undone.
-- p_repartitioned lists the lane's repartitioned streams.
-- MUST stay one SQL expression without STRICT or SET, so that the planner inlines it.
create function ${schema}.published_partition(p_stream integer, p_partition integer, p_event_seq bigint, p_repartitioned integer[])
returns integer language sql stable as $$
    select case when p_partition >= 65536 or p_stream = any (p_repartitioned)
        then ${schema}.reroute(p_stream, p_partition, p_event_seq)
        else p_partition
    end
$$;

-- publish_few as in V11, with published_partition.
drop function ${schema}.publish_few;

create function ${schema}.publish_few(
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

-- A node of an earlier release cannot start on this schema, but one that was suspended and evicted would join again. The advisory lock is
-- the one in lock-joining.sql: either the repartition sees the node, or the node sees the repartition.
create function ${schema}.refuse_old_node() returns trigger
language plpgsql volatile as $$
declare
    v_stream text;
begin
    perform pg_catalog.pg_advisory_xact_lock(tg_relid::integer, 0);
    select s.name into v_stream from ${schema}.stream s where s.sealed_sets <> '{}' limit 1;
    if found then
        raise exception using errcode = 'object_not_in_prerequisite_state', message = pg_catalog.format(
            'node %s cannot join: stream %s was repartitioned, which its release does not support; upgrade fanout in that process',
            new.name, v_stream);
    end if;
    return new;
end
$$;

create trigger refuse_old_node before insert on ${schema}.node
   for each row when (not new.knows_sets) execute function ${schema}.refuse_old_node();

-- The view of V5. In a repartitioned stream, parked counts the parked events themselves, up to 10,000 per partition: an event moves to
-- another partition at a barrier, but its count stays with the cursor that parked it. V9 explains the bounds of the scan.
create or replace view ${schema}.lag as
select r.resource, r.behind, r.late, r.silence, r.parked, r.lost, n.name as owner, f.failed_at, f.cause as last_error,
       r.unfilled, r.needs_rebuild
  from (select 'lane/' || b.lane as resource, b.waiting as behind, coalesce(b.age, '0') as late, b.silence,
               null::bigint as parked, null::bigint as lost, null::integer as attachment, null::integer as partition,
               null::bigint as unfilled, null::boolean as needs_rebuild
          from ${schema}.backlog b
        union all
        select 'child/' || p.child || '/' || p.partition, p.due - p.position + p.unfilled, coalesce(p.age, '0'), null,
               case when (select s.sealed_sets = '{}' from ${schema}.stream s where s.no = p.stream) then p.parked + p.parked_of_history
                    else (select count(*) from (select from ${schema}.parked_event k
                                                 where k.attachment = p.attachment and k.partition = p.partition
                                                   and k.entity_no between (select 0) and (select 9223372036854775807)
                                                 order by k.entity_no, k.version limit (select 10000)) k)
               end,
               p.lost, p.attachment, p.partition, p.unfilled, p.needs_rebuild
          from ${schema}.progress p) r
  left join ${schema}.lease l on l.resource = r.resource
  left join ${schema}.node n on n.id = l.node
  left join ${schema}.failure f on f.attachment = r.attachment and f.partition = r.partition;

-- Explicit, because default privileges may withhold EXECUTE from the roles that exist already. The functions run with the caller's privileges.
grant execute on function ${schema}.set_start, ${schema}.current_set_size, ${schema}.set_partition, ${schema}.reroute,
   ${schema}.published_partition, ${schema}.publish_few, ${schema}.refuse_old_node to public;

-- A barrier moves the undecided events of a queue, which takes UPDATE. Every role that may insert them is a runner.
do $$
declare
    v_role text;
begin
    for v_role in
        select case when g.grantee = 0 then 'public' else g.grantee::pg_catalog.regrole::text end
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) g
         where c.oid = '${schema}.queue_undecided'::pg_catalog.regclass and g.privilege_type = 'INSERT' and g.grantee <> c.relowner
    loop
        execute 'grant update on ${schema}.queue_undecided to ' || v_role;
    end loop;
end
$$;
