-- Restores: detect a reloaded schema, choose incarnation numbers that a lost history has not used, and repair sequences.
--
-- Nodes of the previous release keep working: the new columns have defaults, and no existing function changes.

-- Identifies this copy of the schema. A dump preserves neither OID; CREATE DATABASE .. TEMPLATE preserves only the table's.
-- Restarts, VACUUM FULL, CLUSTER and pg_repack replace files and change neither.
create function ${schema}.origin(out database_oid oid, out database_name text, out table_oid oid)
language sql stable as $$
    select d.oid, d.datname::text, '${schema}.incarnation'::pg_catalog.regclass::oid
      from pg_catalog.pg_database d
     where d.datname = pg_catalog.current_database()
$$;

alter table ${schema}.incarnation
    add column database_oid  oid    not null default (${schema}.origin()).database_oid,
    add column database_name text   not null default (${schema}.origin()).database_name,
    add column table_oid     oid    not null default (${schema}.origin()).table_oid,
    -- The row's xmin, until the row is loaded from a dump. Only compared for equality, so it is harmless in another cluster.
    add column written_by    bigint not null default pg_catalog.pg_current_xact_id()::text::bigint % 4294967296,
    -- When this database was first opened as a new copy of a template.
    add column adopted_at    timestamptz;

update ${schema}.incarnation set written_by = default;

-- Whether the schema was restored from a dump, or the database replaced by a copy, since the current incarnation began.
-- A copy under another name is a new database, not a restore, if it holds no events or its source is a template (marked as
-- one, or closed to connections). Test suites create their databases that way.
create function ${schema}.is_reloaded() returns boolean
language plpgsql stable set jit = off as $$
declare
    v_stored record;
    v_actual record;
begin
    select i.database_oid, i.database_name, i.table_oid into v_stored from ${schema}.incarnation i order by i.no desc limit 1;
    select * into v_actual from ${schema}.origin();
    if v_stored.table_oid <> v_actual.table_oid then
        return true;
    elsif v_stored.database_oid = v_actual.database_oid then
        return false;
    end if;
    return v_stored.database_name = v_actual.database_name
        or (exists (select from ${schema}.event)
            and not exists (select from pg_catalog.pg_database d
                             where d.oid = v_stored.database_oid and (d.datistemplate or not d.datallowconn)));
end
$$;

-- Records that a new copy of a template is a database of its own, so that later restores of the copy are detected.
create function ${schema}.adopt_copy() returns void
language sql volatile security definer set search_path = pg_catalog, pg_temp set jit = off as $$
    update ${schema}.incarnation i
       set database_oid = o.database_oid, database_name = o.database_name, written_by = default, adopted_at = clock_timestamp()
      from ${schema}.origin() o
     where i.no = (select max(n.no) from ${schema}.incarnation n)
       and i.database_oid <> o.database_oid and not ${schema}.is_reloaded()
$$;

-- Chooses the number of the next incarnation. p_seen is the highest number that the calling process has seen; p_certain says
-- that an operator reported the restore.
--
-- A restore also rolls back this table, so "highest + 1" repeats when one backup is restored twice. Only the clock survives
-- every restore, and a gate version has 15 bits for the number. The number is therefore at least 120 * (age in seconds)^(1/4),
-- where the age counts from the creation of the schema. That bound rises every 15 seconds at an age of one hour, every 3 minutes
-- at one day and every 4 hours at one year, and reaches 24,000 after 50 years.
--
-- In its first hour, a database whose rows were not reloaded counts 1, 2, 3, so that tests get predictable numbers.
create function ${schema}.next_incarnation(p_seen integer, p_certain boolean) returns integer
language plpgsql volatile set jit = off as $$
declare
    v_last record;
    v_age  double precision;
    v_next integer;
begin
    select i.no, i.system, i.began_at, i.adopted_at, i.written_by <> i.xmin::text::bigint as rewritten into v_last
      from ${schema}.incarnation i order by i.no desc limit 1;
    select pg_catalog.date_part('epoch', pg_catalog.clock_timestamp() - coalesce(max(i.adopted_at), min(i.began_at))) into v_age
      from ${schema}.incarnation i;
    v_next := greatest(v_last.no, p_seen) + 1;
    if v_age > 3600 or ${schema}.is_reloaded() or v_last.system <> (${schema}.timeline()).system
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

-- A value that changes whenever stored events may differ from those that a process has cached. Includes the server's start
-- time, because a restored disk snapshot shows no other sign.
create function ${schema}.data_stamp() returns text
language plpgsql stable set jit = off as $$
begin
    return (select pg_catalog.concat_ws('/', i.no, pg_catalog.date_part('epoch', i.began_at), o.database_oid, o.table_oid,
                                        pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()))
              from (select n.no, n.began_at from ${schema}.incarnation n order by n.no desc limit 1) i
             cross join ${schema}.origin() o);
end
$$;

-- The tenant sequence of each queue item, in the order of the arguments; 0 if the stream has none or retention has removed the
-- record. SECURITY DEFINER because consumers may not read queue_delivered.
create function ${schema}.tenant_sequences(p_instances bigint[], p_entities bigint[], p_versions bigint[]) returns bigint[]
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set plan_cache_mode = force_generic_plan set enable_seqscan = off set jit = off as $$
begin
    return array(
        select coalesce((select (select l.tenant_seq from ${schema}.log l
                                  where l.stream = d.stream and l.partition = d.partition and l.position = d.position)
                           from ${schema}.queue_delivered d
                          where d.instance = u.instance and d.entity_no = u.entity_no and d.version = u.version), 0)
          from unnest(p_instances, p_entities, p_versions) with ordinality u (instance, entity_no, version, nth)
         order by u.nth);
end
$$;

-- Every sequence of the schema, with the highest of its values that the data refers to (null: none). A test compares the list with
-- the catalog. Rows that outlive their parent count too: a new attachment must not inherit an old one's gates.
--
-- All reads are index probes or scans of small tables, except for queue items (three probes per instance) and rollup parts (no
-- index on the number). p_sample limits those two to that many instances and parts; null reads all.
create function ${schema}.sequence_marks(p_sample integer) returns table (sequence regclass, highest bigint)
language sql stable set enable_seqscan = off set jit = off as $$
    select pg_catalog.pg_get_serial_sequence('${schema}.' || m.name, m.key)::regclass, m.highest
      from (values
          ('stream', 'no', greatest((select max(no) from ${schema}.stream), (select max(stream) from ${schema}.log),
                                    (select max(stream) from ${schema}.tenant_log), (select max(stream) from ${schema}.pruned))::bigint),
          ('entity', 'no', greatest((select max(no) from ${schema}.entity), (select max(last_entity) from ${schema}.attachment),
                                    (select max(last_entity) from ${schema}.rebuild))),
          ('event', 'seq', (select max(seq) from ${schema}.event)),
          ('frontier', 'no', (select max((select max(f.no) from ${schema}.frontier f where f.lane = l.lane))
                                from pg_catalog.generate_series(0, 7) l (lane))),
          ('attachment', 'no', greatest((select max(no) from ${schema}.attachment), (select max(attachment) from ${schema}.cursor),
                                        (select max(attachment) from ${schema}.gate),
                                        (select max(attachment) from ${schema}.parked_entity),
                                        (select max(attachment) from ${schema}.parked_event),
                                        (select max(attachment) from ${schema}.queue_behind),
                                        (select max(greatest(attachment, before)) from ${schema}.predecessor),
                                        (select max(attachment) from ${schema}.rebuild))),
          ('node', 'id', greatest((select max(id) from ${schema}.node), (select max(node) from ${schema}.lease))),
          ('rebuild', 'no', (select max(no) from ${schema}.rebuild)),
          ('queue', 'no', (select max(no) from ${schema}.queue)),
          ('queue_instance', 'no', greatest((select max(no) from ${schema}.queue_instance),
                                            (select max(instance) from ${schema}.queue_flight),
                                            (select max(instance) from ${schema}.queue_behind))),
          ('queue_item', 'no', (select max(greatest(
                                           (select max(q.no) from ${schema}.queue_item q where q.instance = i.no),
                                           (select max(h.no) from ${schema}.queue_held h where h.instance = i.no),
                                           (select greatest(f.floor - 1, (select max(n) from pg_catalog.unnest(f.items) n))
                                              from ${schema}.queue_flight f where f.instance = i.no order by f.step desc limit 1)))
                                  from (select no from ${schema}.queue_instance order by no desc limit p_sample) i)),
          ('rollup_part', 'no', (select max(p.no) from (select no from ${schema}.rollup_part limit p_sample) p))
      ) m (name, key, highest)
    union all
    select '${schema}.queue_change'::regclass,
           (select max((select max(i.change) from ${schema}.queue_instance i where i.queue = q.no)) from ${schema}.queue q)
    union all
    select ('${schema}.outbox_lane_' || l.lane)::regclass,
           greatest((select max(o.id) from ${schema}.outbox o where o.lane = l.lane),
                    (select f.mark from ${schema}.frontier f where f.lane = l.lane order by f.no desc limit 1))
      from pg_catalog.generate_series(0, 7) l (lane)
$$;

-- The value that a sequence returns next.
create function ${schema}.sequence_next(p_sequence regclass) returns bigint
language plpgsql volatile as $$
declare
    v_next bigint;
begin
    execute pg_catalog.format('select last_value + is_called::integer from %s', p_sequence) into v_next;
    return v_next;
end
$$;

-- The lanes whose outbox holds rows that got their ids from a sequence that was behind: rows below the sequence's next value while
-- it is still behind, or rows that the stored frontier says are published.
create function ${schema}.misnumbered_lanes() returns setof integer
language sql volatile set enable_seqscan = off set jit = off as $$
    select l.lane
      from pg_catalog.generate_series(0, 7) l (lane)
     cross join lateral (select ${schema}.sequence_next(('${schema}.outbox_lane_' || l.lane)::regclass) as next offset 0) s
      left join lateral (select * from ${schema}.frontier n where n.lane = l.lane order by n.no desc limit 1) f on true
     where exists (select from ${schema}.outbox o
                    where o.lane = l.lane and o.id <= f.mark
                      and not exists (select from rows from (pg_catalog.unnest(f.missing_from), pg_catalog.unnest(f.missing_to)) r (low, high)
                                       where o.id between r.low and r.high) offset 0)
        or ((select min(o.id) from ${schema}.outbox o where o.lane = l.lane) < s.next
            and s.next <= greatest(f.mark, (select max(o.id) from ${schema}.outbox o where o.lane = l.lane)))
$$;

-- Raises every sequence that is behind its data, as after logical replication or a restore of the rows alone, and returns the
-- names. Takes no lock that a writer would notice unless there is something to repair. SECURITY DEFINER, so that any process
-- that opens the store can repair it; a caller cannot make it do anything else. Fails with FO008 and the statements to run if the
-- function's owner may not alter a sequence.
create function ${schema}.raise_sequences(p_sample integer) returns setof text
language plpgsql volatile security definer set search_path = pg_catalog, pg_temp set lock_timeout = '2s' set jit = off as $$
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
      from ${schema}.sequence_marks(p_sample) m
     where m.highest >= ${schema}.sequence_next(m.sequence);
    if v_remedy is null and not exists (select from ${schema}.misnumbered_lanes()) then
        return;
    end if;

    begin
        -- In the order of an append, so that appenders wait here and hold no sequence meanwhile.
        lock table ${schema}.entity, ${schema}.outbox in share row exclusive mode;
        v_lanes := array(select * from ${schema}.misnumbered_lanes());
        for v_mark in select * from ${schema}.sequence_marks(null) loop
            if v_mark.highest >= ${schema}.sequence_next(v_mark.sequence) then
                -- ALTER SEQUENCE blocks nextval until the commit. setval would not, and could move a sequence back.
                execute format('alter sequence %s cache 1', v_mark.sequence);
                execute format('alter sequence %s restart with %s', v_mark.sequence,
                               greatest(v_mark.highest + 1, ${schema}.sequence_next(v_mark.sequence)));
                return next v_mark.sequence::text;
            end if;
        end loop;

        -- Moves the waiting rows above the frontier, in the order of their events, which is version order per entity.
        foreach v_lane in array v_lanes loop
            v_first := ${schema}.outbox_id(v_lane);
            update ${schema}.outbox o set id = v_first + n.nth
              from (select w.id, row_number() over (order by w.event_seq, w.id) - 1 as nth
                      from ${schema}.outbox w where w.lane = v_lane) n
             where o.lane = v_lane and o.id = n.id;
            get diagnostics v_rows = row_count;
            perform setval(('${schema}.outbox_lane_' || v_lane)::regclass, v_first + v_rows);
            return next '${schema}.outbox_lane_' || v_lane;
        end loop;
    exception when insufficient_privilege then
        raise exception using errcode = 'FO008', message = format(
            'sequences are behind their data, and role %s may not raise them (%s). Stop all writers and run as their owner: %s',
            current_user, sqlerrm, v_remedy);
    end;
end
$$;

-- Explicit, because default privileges may withhold EXECUTE from the roles that exist already. Callers still need USAGE on the schema.
grant execute on function ${schema}.origin, ${schema}.is_reloaded, ${schema}.adopt_copy, ${schema}.next_incarnation,
    ${schema}.data_stamp, ${schema}.tenant_sequences, ${schema}.sequence_marks, ${schema}.sequence_next,
    ${schema}.misnumbered_lanes, ${schema}.raise_sequences to public;
