-- fanout: the state of the module fanout-documents.
--
-- The views document_status, document_refreshes, document_failures and document_problems, and the functions refresh_documents,
-- confirm_document_deletions and cancel_document_refresh are public API. Installed triggers call document_changed, so its signature
-- cannot change either. docs/documents.md describes them.

-- A transaction locks a definition's row before it loads documents, so a later version always comes from a later snapshot.
create table ${schema}.document_definition (
    name         text   primary key,
    fingerprint  text   not null,           -- of the definition that took the lock last
    changed_at   timestamptz,               -- when another fingerprint replaced it
    coverage     text[],                    -- the triggers, partitions and cursors that have seen every change; null before the backfill
    documents    bigint not null default 0, -- rows in document_id
    refreshed_at timestamptz                -- the end of the last complete refresh
) with (fillfactor = 50);

-- The triggers that a definition expects on a table.
create table ${schema}.document_source (
    definition    text    not null,
    schema_name   text    not null,
    table_name    text    not null,
    function_name text    not null,
    marker        text    not null, -- occurs in the body of a current function
    triggers      integer not null,
    primary key (definition, schema_name, table_name)
);

-- Faults of a definition that only its process can find.
create table ${schema}.document_warning (
    definition text not null,
    kind       text not null,
    severity   text not null,
    cause      text not null,
    remedy     text not null,
    primary key (definition, kind)
);

-- The documents that exist. The digest of a document's content is its entity's state, so erasure removes it.
create table ${schema}.document_id (
    definition text collate "C" not null,
    id         text collate "C" not null,
    tenant     text             not null,
    primary key (definition, id)
);

-- Documents that could not be loaded or appended. The key is a hash, because the fault may be an id that is too long for an index.
create table ${schema}.document_failure (
    definition text        not null,
    id_hash    bytea       not null,
    id         text        not null,
    cause      text        not null,
    attempts   integer     not null,
    failed_at  timestamptz not null,
    retry_at   timestamptz not null,
    primary key (definition, id_hash)
);

-- A refresh. With neither keys nor a condition it covers all documents. Its first step lists the ids in document_page.
create table ${schema}.document_job (
    no           bigint      generated always as identity (cache 1) primary key,
    definition   text        not null,
    reason       text        not null, -- backfill, definition, missed, change, retry or request
    keys         text[],
    lookup       text,                 -- the dependency that turns the keys into ids; null if they are ids
    condition    text,
    force        boolean     not null default false, -- append unchanged documents too
    state        text        not null default 'waiting', -- waiting, running or held
    total        bigint      not null default 0,
    done         bigint      not null default 0,
    deletions    bigint      not null default 0,     -- how many it holds back
    confirmed    boolean     not null default false, -- it may delete documents
    error        text,
    requested_at timestamptz not null default clock_timestamp(),
    served_at    timestamptz not null default clock_timestamp(),
    not_before   timestamptz not null default '-infinity'
);

create table ${schema}.document_page (
    job      bigint  not null references ${schema}.document_job (no) on delete cascade,
    deleting boolean not null, -- the query did not return these ids; they come last, once their number is known
    no       bigint  not null,
    ids      text[]  not null,
    primary key (job, deleting, no)
);

-- A row for each change whose transaction saw no stream to publish it to. A node turns them into one refresh.
create table ${schema}.document_missed (
    definition text not null
);

-- Appends an event to a stream without waiting for any other transaction. Returns false if the stream does not exist.
--
-- An event needs an entity, whose row stays locked until the commit. The function therefore picks one of a pool of entities, and an
-- advisory lock tells it without waiting whether that one is free. Above READ COMMITTED, a free entity may still have changed after
-- the snapshot was taken; the function then moves on to the next. It reads no table that another writer changes, so it adds no
-- dependency between serializable transactions. The chain MUST keep the order of append-one.sql: entity, event, outbox id, wake.
create function ${schema}.document_append(p_stream text, p_type text, p_payload jsonb) returns boolean
language plpgsql volatile as $$
declare
    v_name   text collate pg_catalog."default" := p_stream;
    v_slot   integer := pg_catalog.pg_backend_pid() % 1024;
    v_stream ${schema}.stream;
    v_key    bigint;
begin
    select s.* into v_stream from ${schema}.stream s where s.name = v_name;
    if not found then
        return false;
    end if;
    loop
        if pg_catalog.pg_try_advisory_xact_lock(1717661284, v_slot) then
            exit when pg_catalog.current_setting('transaction_isolation') = 'read committed'
                   or pg_catalog.current_setting('fanout.document_slot', true) = '${schema}' || v_slot::text;
            -- The setting limits a transaction to one of these subtransactions.
            begin
                insert into ${schema}.entity as e (version, tenant, type, id, deleted)
                values (0, 'fanout.documents', 'fanout.changes', v_slot::text, false)
                on conflict (tenant, type, id) do update set version = e.version;
                perform pg_catalog.set_config('fanout.document_slot', '${schema}' || v_slot::text, true);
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
        v_key := ${schema}.wake_key(v_stream.lane);
    end if;
    with changed as (
        insert into ${schema}.entity as e (version, tenant, type, id, deleted)
        values (1, 'fanout.documents', 'fanout.changes', v_slot::text, false)
        on conflict (tenant, type, id) do update set version = e.version + 1, deleted = false
        returning e.no, e.version
    ), written as (
        insert into ${schema}.event (entity_no, version, id, size, type, deleted, streams, payload)
        select c.no, c.version, pg_catalog.gen_random_uuid(), pg_catalog.octet_length(p_payload::text), p_type, false,
               array[v_stream.no], p_payload
          from changed c
        returning seq
    )
    insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
    select ${schema}.outbox_id(v_stream.lane), w.seq, v_stream.lane, v_stream.no, ${schema}.document_partition(v_stream, v_slot)
      from written w;
    v_name := ${schema}.wake(v_key, 'fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex(v_key), 16, '0'), false);
    return true;
end
$$;

-- Not inlined, so that the usual stream with one partition does not pay for setting up the hash.
create function ${schema}.document_partition(p_stream ${schema}.stream, p_slot integer) returns integer
language plpgsql stable as $$
begin
    if p_stream.partitions = 1 and p_stream.sealed_sets = '{}' then
        return 0;
    end if;
    return ${schema}.append_partition(p_stream, 'fanout.documents', 'fanout.changes', p_slot::text);
end
$$;

-- Records that rows with these keys have changed, in events of up to 1,000 keys. A trigger passes at most 500,001 keys; that many
-- stand for the whole table.
create function ${schema}.document_changed(p_definition text, p_dependency text, p_keys text[]) returns boolean
language plpgsql volatile as $$
declare
    v_stored boolean;
    v_keys   jsonb;
begin
    if pg_catalog.cardinality(p_keys) <= 1000 then
        v_stored := ${schema}.document_append(p_definition || '.changes', p_dependency, pg_catalog.to_jsonb(p_keys));
    elsif pg_catalog.cardinality(p_keys) > 500000 then
        v_stored := ${schema}.document_append(p_definition || '.changes', 'all', '[]');
    else
        for i in 0 .. (pg_catalog.cardinality(p_keys) - 1) / 1000 loop
            v_keys := pg_catalog.to_jsonb(p_keys[i * 1000 + 1 : i * 1000 + 1000]);
            v_stored := ${schema}.document_append(p_definition || '.changes', p_dependency, v_keys);
        end loop;
    end if;
    if not v_stored then
        insert into ${schema}.document_missed (definition) values (p_definition);
    end if;
    return v_stored;
end
$$;

-- Returns what is stored of each id. The tenant is null unless the document exists; the digest is also null after an erasure.
-- The plan must not depend on statistics, because a backfill starts on empty tables.
create function ${schema}.document_state(p_definition text, p_ids text[])
returns table (id text, tenant text, digest text, failing boolean)
language plpgsql stable set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
    v_failures boolean := exists (select from ${schema}.document_failure f where f.definition = p_definition);
begin
    return query
    select i.id, d.tenant, e.state #>> '{}',
           v_failures and (select true from ${schema}.document_failure f
                            where f.definition = p_definition
                              and f.id_hash = pg_catalog.sha256(pg_catalog.convert_to(i.id, 'UTF8'))) is not null
      from pg_catalog.unnest(p_ids) i (id)
      left join lateral (select k.tenant from ${schema}.document_id k
                          where k.definition = p_definition and k.id = i.id limit 1) d on true
      left join lateral (select n.state from ${schema}.entity n
                          where n.tenant = d.tenant and n.type = p_definition and n.id = i.id limit 1) e on true;
end
$$;

-- Returns what is wrong with a table's triggers, or null. Finds objects in the catalogs, so it needs no rights on their schema.
create function ${schema}.document_trigger_fault(p_schema text, p_table text, p_function text, p_marker text, p_triggers integer)
returns text
language sql stable as $$
    select case
               when (select count(*) from pg_catalog.pg_trigger t where t.tgrelid = c.oid and t.tgfoid = f.oid) < p_triggers then 'missing'
               when pg_catalog.strpos(f.prosrc, p_marker) = 0 then 'outdated'
               when exists (select from pg_catalog.pg_trigger t where t.tgfoid = f.oid and t.tgenabled not in ('O', 'A')) then 'disabled'
               when not pg_catalog.has_table_privilege(f.proowner, '${schema}.outbox'::regclass, 'insert')
                   then 'owned by a role that is not an appender'
           end
      from (select) one
      left join pg_catalog.pg_namespace n on n.nspname = p_schema
      left join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = p_table
      left join pg_catalog.pg_proc f on f.pronamespace = n.oid and f.proname = p_function and f.pronargs = 0
$$;

-- Requests a refresh of all documents, of those with the given ids, or of those whose row meets an SQL condition. A node runs the
-- condition with its own privileges, so only a runner may insert a job.
create function ${schema}.refresh_documents(definition text, ids text[] default null, condition text default null,
                                            force boolean default false) returns void
language plpgsql volatile as $$
#variable_conflict use_variable
begin
    if not exists (select from ${schema}.document_definition d where d.name = definition) then
        raise exception using errcode = 'undefined_object',
            message = pg_catalog.format('documents %s do not exist', coalesce(${schema}.quoted_text(definition), 'null')),
            detail = pg_catalog.format('Stored definitions: %s.', array(select d.name from ${schema}.document_definition d order by 1)),
            hint = 'Correct the name, or first start an application that declares the documents.';
    end if;
    if ids is not null and condition is not null then
        raise exception using errcode = 'invalid_parameter_value', message = 'ids and condition exclude each other',
            hint = 'Omit one of the two arguments.';
    end if;
    insert into ${schema}.document_job (definition, reason, keys, condition, force, confirmed)
    values (definition, 'request', pg_catalog.array_remove(ids, null), condition, force is true, ids is not null);
    perform ${schema}.document_append(definition || '.refreshes', 'continue', '[]');
end
$$;

-- Lets the held refreshes of a definition delete their documents. Returns the number of those deletions.
create function ${schema}.confirm_document_deletions(definition text) returns bigint
language plpgsql volatile as $$
#variable_conflict use_variable
declare
    v_deletions bigint;
begin
    with released as (
        update ${schema}.document_job j set confirmed = true, state = 'running', not_before = '-infinity'
         where j.definition = definition and j.state = 'held'
        returning j.deletions)
    select coalesce(sum(r.deletions), 0) into v_deletions from released r;
    perform ${schema}.document_append(definition || '.refreshes', 'continue', '[]');
    return v_deletions;
end
$$;

-- Cancels a refresh whose reason is 'request'. The others must finish for the documents to be right. Returns whether there was one.
create function ${schema}.cancel_document_refresh(refresh bigint) returns boolean
language plpgsql volatile as $$
begin
    delete from ${schema}.document_job j where j.no = refresh and j.reason = 'request';
    return found;
end
$$;

create view ${schema}.document_refreshes as
select j.no as refresh, j.definition, j.reason, j.state, j.done, j.total, j.deletions as held_deletions, j.requested_at, j.error
  from ${schema}.document_job j;

create view ${schema}.document_failures as
select f.definition, f.id, f.cause, f.attempts, f.failed_at, f.retry_at
  from ${schema}.document_failure f;

create view ${schema}.document_status as
-- MUST read each source once. Read per definition, the estimated cost is high enough to start the JIT compiler.
with unresolved as materialized (
    select d.name as definition, sum(g.behind) as changes, max(g.late) as late
      from (select h.resource, h.behind, h.late from ${schema}.lag h
             where h.resource like 'child/%.resolver/%' or h.resource like 'child/%.from.%' offset 0) g
      join ${schema}.document_definition d
        on g.resource ^@ ('child/' || d.name || '.resolver/') or g.resource ^@ ('child/' || d.name || '.from.')
     group by d.name
), jobs as materialized (
    select k.definition, count(*) as refreshes, sum(k.done) as done, sum(k.total) as total,
           sum(k.deletions) filter (where k.state = 'held') as held_deletions,
           min(k.requested_at) filter (where k.reason = 'change') as oldest_change
      from ${schema}.document_job k
     group by k.definition
), failures as materialized (
    select f.definition, count(*) as failing from ${schema}.document_failure f group by f.definition
)
select d.name as definition, d.documents, coalesce(l.changes, 0)::bigint as changes,
       greatest(coalesce(l.late, '0'), clock_timestamp() - j.oldest_change) as late,
       d.refreshed_at is not null as backfilled, d.refreshed_at, coalesce(j.refreshes, 0) as refreshes,
       coalesce(j.done, 0)::bigint as refresh_done, coalesce(j.total, 0)::bigint as refresh_total,
       coalesce(j.held_deletions, 0)::bigint as held_deletions, coalesce(f.failing, 0) as failing
  from ${schema}.document_definition d
  left join unresolved l on l.definition = d.name
  left join jobs j on j.definition = d.name
  left join failures f on f.definition = d.name;

-- One row per definition and kind. Nodes copy the rows into the status, and the doctor reads them directly.
create view ${schema}.document_problems as
select s.definition, 'document_trigger' as kind, 'ERROR' as severity,
       'Documents ' || s.definition || ' can miss changes: '
           || string_agg(format('the triggers of %I.%I are %s', s.schema_name, s.table_name, f.fault), '; ' order by s.table_name)
           || '.' as cause,
       'Run the SQL from Documents.triggerSql as an appender that owns the tables, or restart with installTriggers(). Enable disabled'
           ' triggers with ALTER TABLE. A refresh then starts by itself.' as remedy
  from ${schema}.document_source s
 cross join lateral ${schema}.document_trigger_fault(s.schema_name, s.table_name, s.function_name, s.marker, s.triggers) f (fault)
 where f.fault is not null
 group by s.definition
union all
select w.definition, w.kind, w.severity, w.cause, w.remedy from ${schema}.document_warning w
union all
select f.definition, 'document_failed', 'ERROR',
       format('%s of the documents %s cannot be loaded or appended, and keep their previous content.', count(*), f.definition),
       'Read the causes in the view ${schema}.document_failures, and correct the rows or the query. The documents are retried.'
  from ${schema}.document_failure f
 group by f.definition
union all
select j.definition, 'document_deletions', 'ERROR',
       format('A refresh of documents %s would delete %s of them, and waits for confirmation.', j.definition, sum(j.deletions)),
       format('If the query is wrong, correct it. Otherwise run: select ${schema}.confirm_document_deletions(%L)', j.definition)
  from ${schema}.document_job j
 where j.state = 'held'
 group by j.definition
union all
select j.definition, 'document_refresh', 'ERROR',
       format('Refresh %s of documents %s cannot list its ids: %s', min(j.no), j.definition, (array_agg(j.error order by j.no))[1]),
       'Correct the query or the rows; the refresh is retried. To withdraw a request, call ${schema}.cancel_document_refresh.'
  from ${schema}.document_job j
 where j.error is not null
 group by j.definition
union all
select j.definition, 'document_backlog', 'WARNING',
       format('A large change has not reached all documents %s within five minutes.', j.definition),
       format('Watch its progress in the view ${schema}.document_refreshes. Check that child %s.refresher runs.', j.definition)
  from ${schema}.document_job j
 where j.reason = 'change' and j.requested_at < clock_timestamp() - interval '5 minutes'
 group by j.definition;

-- The functions run with the caller's table privileges.
grant execute on function ${schema}.document_append, ${schema}.document_partition, ${schema}.document_changed, ${schema}.document_state,
    ${schema}.document_trigger_fault, ${schema}.refresh_documents, ${schema}.confirm_document_deletions,
    ${schema}.cancel_document_refresh to public;

-- As in V8, with the sequence of document_job, so that raise_sequences and the doctor cover it after a data-only restore.
create or replace function ${schema}.sequence_marks(p_sample integer) returns table (sequence regclass, highest bigint)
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
          ('rollup_part', 'no', (select max(p.no) from (select no from ${schema}.rollup_part limit p_sample) p)),
          ('document_job', 'no', (select max(no) from ${schema}.document_job))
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

-- Existing readers, appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct g.privileges, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from (values ('${schema}.lag'::regclass, 'SELECT',
                        'select on ${schema}.document_status, ${schema}.document_refreshes, ${schema}.document_failures,'
                        ' ${schema}.document_problems'),
                       ('${schema}.outbox'::regclass, 'INSERT', 'select on ${schema}.document_definition, ${schema}.document_id'),
                       ('${schema}.outbox'::regclass, 'INSERT', 'insert on ${schema}.document_missed'),
                       ('${schema}.outbox'::regclass, 'INSERT', 'usage on sequence ${schema}.document_job_no_seq'),
                       ('${schema}.lease'::regclass, 'INSERT',
                        'select, insert, update, delete on ${schema}.document_definition, ${schema}.document_source,'
                        ' ${schema}.document_warning, ${schema}.document_id, ${schema}.document_failure, ${schema}.document_job,'
                        ' ${schema}.document_page, ${schema}.document_missed')) g (relation, held, privileges)
          join pg_catalog.pg_class c on c.oid = g.relation
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner and a.privilege_type = g.held
    loop
        execute 'grant ' || v_grant.privileges || ' to ' || v_grant.grantee;
    end loop;
end
$$;
