-- Sequences: a write fails while a sequence is behind its data, as after logical replication or a restore of the rows alone.

-- Identifies this run of the server and this copy of the schema, so that a copied value of sequence_check proves nothing.
-- IMMUTABLE, so that the planner computes it once: no plan outlives either.
create or replace function ${schema}.server_stamp() returns bigint
language plpgsql immutable as $$
begin
    return (pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()) * 1000000)::bigint
           + '${schema}.sequence_check'::pg_catalog.regclass::pg_catalog.oid::bigint;
end
$$;

-- The highest number of a table's identity column that the data refers to. sequence_marks describes p_sample.
-- Ignores no_bulk_claims.
create or replace function ${schema}.highest_number(p_table text, p_sample integer) returns bigint
language plpgsql stable set enable_seqscan = off set jit = off as $$
begin
    case p_table
    when 'stream' then
        return greatest((select max(no) from ${schema}.stream), (select max(stream) from ${schema}.log),
                        (select max(stream) from ${schema}.tenant_log), (select max(stream) from ${schema}.pruned));
    when 'entity' then
        return greatest((select max(no) from ${schema}.entity), (select max(entity_no) from ${schema}.event),
                        (select max(last_entity) from ${schema}.rebuild), (select max(last_entity) from ${schema}.attachment),
                        (select max(last_entity) from ${schema}.expired_type),
                        (select max((select max(g.entity_no) from ${schema}.gate g where g.attachment = a.no))
                           from (select no from ${schema}.attachment union all select before from ${schema}.predecessor) a));
    when 'event' then
        -- The last record of a partition that has ended outlives its event.
        return greatest((select max(seq) from ${schema}.event),
                        (select max((select l.event_seq from ${schema}.log l where l.stream = s.no and l.partition = p.no
                                      order by l.position desc limit 1))
                           from ${schema}.stream s, pg_catalog.generate_series(0, s.partitions - 1) p (no)));
    when 'frontier' then
        return (select max((select max(f.no) from ${schema}.frontier f where f.lane = l.lane))
                  from pg_catalog.generate_series(0, 7) l (lane));
    when 'attachment' then
        return greatest((select max(no) from ${schema}.attachment), (select max(attachment) from ${schema}.cursor),
                        (select max(attachment) from ${schema}.gate), (select max(attachment) from ${schema}.parked_entity),
                        (select max(attachment) from ${schema}.parked_event), (select max(attachment) from ${schema}.queue_behind),
                        (select max(greatest(attachment, before)) from ${schema}.predecessor),
                        (select max(attachment) from ${schema}.rebuild));
    when 'node' then
        return greatest((select max(id) from ${schema}.node), (select max(node) from ${schema}.lease));
    when 'rebuild' then
        return (select max(no) from ${schema}.rebuild);
    when 'queue' then
        return (select max(no) from ${schema}.queue);
    when 'queue_instance' then
        return greatest((select max(no) from ${schema}.queue_instance), (select max(instance) from ${schema}.queue_flight),
                        (select max(instance) from ${schema}.queue_behind));
    when 'queue_item' then
        return (select max(greatest((select max(q.no) from ${schema}.queue_item q where q.instance = i.no),
                                    (select max(h.no) from ${schema}.queue_held h where h.instance = i.no),
                                    (select greatest(f.floor - 1, (select max(n) from pg_catalog.unnest(f.items) n where n < ${schema}.no_bulk_claims()))
                                       from ${schema}.queue_flight f where f.instance = i.no order by f.step desc limit 1)))
                  from (select no from ${schema}.queue_instance order by no desc limit p_sample) i);
    when 'rollup_part' then
        return (select max(p.no) from (select no from ${schema}.rollup_part limit p_sample) p);
    when 'document_job' then
        return (select max(no) from ${schema}.document_job);
    end case;
end
$$;

-- Every sequence of the schema, with the highest of its values that the data refers to (null: none). A test compares the list with
-- the catalog. Rows that outlive their parent count too: a new attachment must not inherit an old one's gates.
--
-- All reads are index probes or scans of small tables, except for queue items (three probes per instance) and rollup parts (no
-- index on the number). p_sample limits those two to that many instances and parts; null reads all.
--
-- Also counts the rows that refer to pruned entities and events. sequence_check is behind while it refuses writes.
create or replace function ${schema}.sequence_marks(p_sample integer) returns table (sequence regclass, highest bigint)
language sql stable set enable_seqscan = off set jit = off as $$
    select pg_catalog.pg_get_serial_sequence('${schema}.' || t.name,
               case t.name when 'event' then 'seq' when 'node' then 'id' else 'no' end)::regclass,
           ${schema}.highest_number(t.name, p_sample)
      from pg_catalog.unnest(array['stream', 'entity', 'event', 'frontier', 'attachment', 'node', 'rebuild', 'queue',
                                   'queue_instance', 'queue_item', 'rollup_part', 'document_job']) t (name)
    union all
    select '${schema}.queue_change'::regclass,
           (select max((select max(i.change) from ${schema}.queue_instance i where i.queue = q.no)) from ${schema}.queue q)
    union all
    select ('${schema}.outbox_lane_' || l.lane)::regclass,
           greatest((select max(o.id) from ${schema}.outbox o where o.lane = l.lane),
                    (select f.mark from ${schema}.frontier f where f.lane = l.lane order by f.no desc limit 1))
      from pg_catalog.generate_series(0, 7) l (lane)
    union all
    select '${schema}.sequence_check'::regclass, case when c.last_value = 0 then 1 end from ${schema}.sequence_check c
$$;

-- The value that a sequence returns next.
create or replace function ${schema}.sequence_next(p_sequence regclass) returns bigint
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
create or replace function ${schema}.misnumbered_lanes() returns setof integer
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

-- Fails, and makes later writes fail too. Each refused write uses up numbers, so a sequence would otherwise catch up while another
-- transaction still holds a number that is taken. Only the owner may run its setval.
-- Every release treats an SQLSTATE of class 53 as an outage of the database.
create or replace function ${schema}.refuse_writes() returns void
language plpgsql as $$
begin
    perform pg_catalog.setval('${schema}.sequence_check', 0);
    raise exception using errcode = '53000', message =
        'fanout''s sequences are behind their data, as after a move by logical replication, so this write could be lost or misrouted.'
        ' A node raises them when it starts or detects the move. To raise them now, run: select ${schema}.raise_sequences(null);';
end
$$;

-- Returns true, or fails if a sequence is behind. Once all have passed on this server, compares only that of p_table.
-- SECURITY DEFINER, because the writer's privileges or row-level security can hide the data.
-- MUST read the data before the sequence: a value drawn in between would otherwise look as if it were ahead.
create or replace function ${schema}.check_sequences(p_table text, p_sequence regclass) returns boolean
language plpgsql security definer set search_path = pg_catalog, pg_temp set jit = off as $$
declare
    v_state   bigint := pg_sequence_last_value('${schema}.sequence_check');
    v_affects boolean;
begin
    if v_state = 0 then
        perform ${schema}.refuse_writes();
    elsif v_state is distinct from ${schema}.server_stamp() then
        -- An append passes if only sequences that it does not use are behind. The next write then compares them again.
        select bool_or(p_table not in ('entity', 'event')
                       or m.sequence::text ~ '[.](entity_no_seq|event_seq_seq|outbox_lane_[0-7]|sequence_check)$') into v_affects
          from ${schema}.sequence_marks(2000) m
          where case when m.highest > 0 then m.highest >= ${schema}.sequence_next(m.sequence) end;
        if v_affects then
            perform ${schema}.refuse_writes();
        elsif v_affects is null then
            perform setval('${schema}.sequence_check', ${schema}.server_stamp());
        end if;
    elsif p_table in ('entity', 'event') and current_setting('transaction_isolation') = 'serializable'
          and pg_relation_size('${schema}.entity') <= 8192 then
        -- In a new database, reading the highest number would make the first concurrent appends fail to serialize.
        return true;
    elsif ${schema}.highest_number(p_table, 2000) >= ${schema}.sequence_next(p_sequence) then
        perform ${schema}.refuse_writes();
    end if;
    return true;
end
$$;

-- Returns true, or fails if a sequence is behind. Reads no table, unless the sequences are unchecked on this server, or p_sequence
-- has returned no number above 2, as after RESTART or setval(.., 1).
-- MUST stay one expression of SQL, with neither STRICT nor SET, so that the planner inlines it.
create or replace function ${schema}.may_draw(p_table text, p_sequence regclass) returns boolean
language sql as $$
    select case when pg_catalog.pg_sequence_last_value('${schema}.sequence_check') = ${schema}.server_stamp()
                     and case when pg_catalog.has_sequence_privilege(p_sequence, 'usage')
                              then coalesce(pg_catalog.pg_sequence_last_value(p_sequence), 0) <= 2 end is not true
                then true
                else ${schema}.check_sequences(p_table, p_sequence) end
$$;

-- The check for an event. A default with a regclass constant would depend on that sequence, which prevents DROP IDENTITY.
-- Each read of a sequence adds almost 2% to an append, so an event reads only sequence_check. The inlined body names the entity's
-- sequence, so that a RESTART of it discards cached plans and may_plan_draw runs again.
create or replace function ${schema}.may_append() returns boolean
language sql as $$
    select pg_catalog.pg_sequence_last_value('${schema}.sequence_check') = ${schema}.server_stamp()
           or ${schema}.check_sequences('entity', '${schema}.entity_no_seq')
$$;

-- may_draw for the sequences of an append. Declared IMMUTABLE, so that it runs when a statement is planned and costs a prepared
-- statement nothing. After a move, every session plans its statements again.
create or replace function ${schema}.may_plan_draw() returns boolean
language plpgsql immutable as $$
begin
    return ${schema}.may_draw('entity', '${schema}.entity_no_seq') and ${schema}.may_draw('event', '${schema}.event_seq_seq');
end
$$;

-- Checks the change number of a queue instance, which no default covers. A row that a restore loads passes, because its session
-- has not drawn the number.
create or replace function ${schema}.check_queue_change() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off set jit = off as $$
begin
    if new.change = currval('${schema}.queue_change') then
        perform ${schema}.refuse_writes()
          where (select max(i.change) from ${schema}.queue_instance i where i.queue = new.queue) > pg_sequence_last_value('${schema}.queue_change');
    end if;
    return new;
exception when object_not_in_prerequisite_state then
    return new;
end
$$;

-- Replicated rows leave the sequences behind again, also on a server that has passed the check, as before a move back.
-- A value that another server has recorded proves nothing, and needs no reset.
-- setval fails in a read-only transaction, which would stop the replication. The worker's next transaction can write instead.
create or replace function ${schema}.reset_sequence_check() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
    if pg_sequence_last_value('${schema}.sequence_check') = ${schema}.server_stamp() then
        if current_setting('transaction_read_only')::boolean then
            perform set_config('default_transaction_read_only', 'off', false);
        else
            perform setval('${schema}.sequence_check', 1);
        end if;
    end if;
    return null;
end
$$;

-- Raises every sequence that is behind its data, as after logical replication or a restore of the rows alone, and returns the
-- names. Takes no lock that a writer would notice unless there is something to repair. SECURITY DEFINER, so that any process
-- that opens the store can repair it; a caller cannot make it do anything else. Fails with FO008 and the statements to run if the
-- function's owner may not alter a sequence.
-- Also ends the refusal of writes, and keeps the outbox in version order.
create or replace function ${schema}.raise_sequences(p_sample integer) returns setof text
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
        -- Waits for every transaction that has checked the sequences, so that none records a refusal after the repair.
        alter sequence ${schema}.sequence_check restart;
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

        -- Moves the waiting rows above the frontier, in the order of their events. An event whose seq is too low follows
        -- the earlier versions of its entity.
        foreach v_lane in array v_lanes loop
            v_first := ${schema}.outbox_id(v_lane);
            update ${schema}.outbox o set id = v_first + n.nth
              from (select w.id, row_number() over (order by w.seq, w.version, w.id) - 1 as nth
                      from (select u.id, e.version, max(u.event_seq) over (partition by e.entity_no order by e.version) as seq
                              from ${schema}.outbox u
                              left join lateral (select v.entity_no, v.version from ${schema}.event v
                                                  where v.seq = u.event_seq limit 1) e on true
                             where u.lane = v_lane) w) n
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
