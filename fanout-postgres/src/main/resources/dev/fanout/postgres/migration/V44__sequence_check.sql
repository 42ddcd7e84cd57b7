-- fanout: a write fails while a sequence is behind its data, as after logical replication. The check is part of the schema, so it
-- also covers earlier releases. No table is scanned or rewritten.

-- The result of the last comparison of the sequences with their data: server_stamp() if none was behind, and 0 if writes are refused
-- until raise_sequences runs. Any other value makes the next write compare them.
-- A sequence, because it is lost together with the others, survives a rollback, and costs one buffer to read.
-- The minimum is not 0, because a test's cleaner may set every sequence to its minimum.
create sequence ${schema}.sequence_check as bigint minvalue -1 start 1;

-- Identifies this run of the server and this copy of the schema, so that a copied value of sequence_check proves nothing.
-- IMMUTABLE, so that the planner computes it once: no plan outlives either.
create function ${schema}.server_stamp() returns bigint
language plpgsql immutable as $$
begin
    return (pg_catalog.date_part('epoch', pg_catalog.pg_postmaster_start_time()) * 1000000)::bigint
           + '${schema}.sequence_check'::pg_catalog.regclass::pg_catalog.oid::bigint;
end
$$;

-- The highest number of a table's identity column that the data refers to. sequence_marks describes p_sample.
create function ${schema}.highest_number(p_table text, p_sample integer) returns bigint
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
                                    (select greatest(f.floor - 1, (select max(n) from pg_catalog.unnest(f.items) n))
                                       from ${schema}.queue_flight f where f.instance = i.no order by f.step desc limit 1)))
                  from (select no from ${schema}.queue_instance order by no desc limit p_sample) i);
    when 'rollup_part' then
        return (select max(p.no) from (select no from ${schema}.rollup_part limit p_sample) p);
    when 'document_job' then
        return (select max(no) from ${schema}.document_job);
    end case;
end
$$;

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

-- Fails, and makes later writes fail too. Each refused write uses up numbers, so a sequence would otherwise catch up while another
-- transaction still holds a number that is taken. Only the owner has the privilege to run it.
-- Every release treats an SQLSTATE of class 53 as an outage of the database.
create function ${schema}.refuse_writes() returns void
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
create function ${schema}.check_sequences(p_table text, p_sequence regclass) returns boolean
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
create function ${schema}.may_draw(p_table text, p_sequence regclass) returns boolean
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
create function ${schema}.may_append() returns boolean
language sql as $$
    select pg_catalog.pg_sequence_last_value('${schema}.sequence_check') = ${schema}.server_stamp()
           or ${schema}.check_sequences('entity', '${schema}.entity_no_seq')
$$;

-- A default is part of a statement's cached plan, whereas a trigger or a constraint is set up for each execution. A restore supplies
-- every column, so it is never refused. An entity is written together with an event.
-- The other tables need no check: their primary keys refuse a number that is in use, and an unused one is as good as a new one.
alter table ${schema}.event alter occurred_at set default
    case when ${schema}.may_append() then pg_catalog.clock_timestamp() end;
alter table ${schema}.stream alter sealed_sets set default
    case when ${schema}.may_draw('stream', pg_catalog.to_regclass('${schema}.stream_no_seq'))
         then '{}'::integer[] end;
alter table ${schema}.attachment alter attached_at set default
    case when ${schema}.may_draw('attachment', pg_catalog.to_regclass('${schema}.attachment_no_seq'))
         then pg_catalog.clock_timestamp() end;
alter table ${schema}.queue_instance alter registered_at set default
    case when ${schema}.may_draw('queue_instance', pg_catalog.to_regclass('${schema}.queue_instance_no_seq'))
         then pg_catalog.clock_timestamp() end;
alter table ${schema}.queue_item alter enqueued_at set default
    case when ${schema}.may_draw('queue_item', pg_catalog.to_regclass('${schema}.queue_item_no_seq'))
         then pg_catalog.clock_timestamp() end;

-- may_draw for the sequences of an append. Declared IMMUTABLE, so that it runs when a statement is planned and costs a prepared
-- statement nothing. After a move, every session plans its statements again.
create function ${schema}.may_plan_draw() returns boolean
language plpgsql immutable as $$
begin
    return ${schema}.may_draw('entity', '${schema}.entity_no_seq') and ${schema}.may_draw('event', '${schema}.event_seq_seq');
end
$$;

-- Also checks the sequences, because a child stream writes outbox rows without events.
create or replace function ${schema}.outbox_id(p_lane integer) returns bigint
language sql volatile as $$
    select case when ${schema}.may_plan_draw() then pg_catalog.nextval((array[
        '${schema}.outbox_lane_0', '${schema}.outbox_lane_1', '${schema}.outbox_lane_2', '${schema}.outbox_lane_3',
        '${schema}.outbox_lane_4', '${schema}.outbox_lane_5', '${schema}.outbox_lane_6', '${schema}.outbox_lane_7'
    ]::pg_catalog.regclass[])[p_lane + 1]) end
$$;

-- Checks the change number of a queue instance, which no default covers. A row that a restore loads passes, because its session
-- has not drawn the number.
create function ${schema}.check_queue_change() returns trigger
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

create trigger check_queue_change before insert or update of change on ${schema}.queue_instance
    for each row execute function ${schema}.check_queue_change();

-- Replicated rows leave the sequences behind again, also on a server that has passed the check, as before a move back.
-- The trigger is on frontier, which changes whenever events flow, so that appends do not pay for it.
create function ${schema}.expire_sequence_check() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp as $$
begin
    if pg_sequence_last_value('${schema}.sequence_check') > 1 then
        perform setval('${schema}.sequence_check', 1);
    end if;
    return null;
end
$$;

create trigger expire_sequence_check after insert on ${schema}.frontier
    for each row when (pg_catalog.current_setting('session_replication_role') = 'replica')
    execute function ${schema}.expire_sequence_check();
alter table ${schema}.frontier enable always trigger expire_sequence_check;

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

-- Existing roles must keep working where default privileges withhold EXECUTE. A caller can cause no more than a comparison.
grant usage, select on sequence ${schema}.sequence_check to public;
grant execute on function ${schema}.server_stamp, ${schema}.highest_number, ${schema}.refuse_writes, ${schema}.check_sequences,
    ${schema}.may_append, ${schema}.may_draw, ${schema}.may_plan_draw, ${schema}.check_queue_change,
    ${schema}.expire_sequence_check to public;

-- raise_sequences keeps its owner if another role runs this migration, and must be able to alter the sequence.
-- Existing writers get privileges of their own, in case an administrator revokes those of PUBLIC.
do $$
declare
    v_role pg_catalog.regrole := (select p.proowner from pg_catalog.pg_proc p where p.oid = '${schema}.raise_sequences'::pg_catalog.regproc);
begin
    execute pg_catalog.format('alter sequence ${schema}.sequence_check owner to %s', v_role);
    for v_role in
        select distinct a.grantee from pg_catalog.pg_class c cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.event'::pg_catalog.regclass and a.privilege_type = 'INSERT' and a.grantee not in (0, c.relowner)
    loop
        execute pg_catalog.format('grant usage on sequence ${schema}.sequence_check to %s', v_role);
        execute pg_catalog.format('grant execute on function ${schema}.server_stamp, ${schema}.highest_number, ${schema}.refuse_writes,'
            ' ${schema}.check_sequences, ${schema}.may_append, ${schema}.may_draw, ${schema}.may_plan_draw, ${schema}.check_queue_change,'
            ' ${schema}.expire_sequence_check to %s', v_role);
    end loop;
end
$$;
