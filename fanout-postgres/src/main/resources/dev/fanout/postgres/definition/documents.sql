-- Documents: publishing, refreshes, held deletions, and the views for operators.

-- Appends an event to a stream without waiting for any other transaction. Returns false if the stream does not exist.
--
-- An event needs an entity, whose row stays locked until the commit. The function therefore picks one of a pool of entities, and an
-- advisory lock tells it without waiting whether that one is free. Above READ COMMITTED, a free entity may still have changed after
-- the snapshot was taken; the function then moves on to the next. It reads no table that another writer changes, so it adds no
-- dependency between serializable transactions. The chain MUST keep the order of append-one.sql: entity, event, outbox id, wake.
create or replace function ${schema}.document_append(p_stream text, p_type text, p_payload jsonb) returns boolean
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
create or replace function ${schema}.document_partition(p_stream ${schema}.stream, p_slot integer) returns integer
language plpgsql stable as $$
begin
    if p_stream.partitions = 1 and p_stream.sealed_sets = '{}' then
        return 0;
    end if;
    return ${schema}.append_partition(p_stream, 'fanout.documents', 'fanout.changes', p_slot::text);
end
$$;

-- Returns what is stored of each id. The tenant is null unless the document exists; the digest is also null after an erasure.
-- The plan must not depend on statistics, because a backfill starts on empty tables.
create or replace function ${schema}.document_state(p_definition text, p_ids text[])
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

-- Compares loaded documents with their stored digests, and appends those that differ. A requested id without a digest is deleted.
-- The caller holds the definition's lock. The five arrays from p_ids on have one element per loaded row. Without p_may_delete,
-- deletions are only reported. p_wake is the name of a WakeMode.
--
-- Returns the ids that were 'appended' and 'deferred' in one row each, and a row 'save' or 'delete' for each event that the
-- caller MUST append in this transaction. That applies to a row without an element in p_documents, and to all if p_streams is null.
-- Reads and writes: document_id, document_failure, document_definition, entity, event, outbox.
-- Locks: the entities' rows by (tenant, id). MUST stay a chain, as in append-one.sql: entity's lock, event, outbox id, wake.
-- The plan must not depend on statistics, because a backfill starts on empty tables. The FULL join rules out a nested loop.
-- Text arguments MUST have the default collation, or the statements miss the entity's index.
create or replace function ${schema}.document_publish(
    p_definition text, p_requested text[], p_may_delete boolean, p_force boolean, p_streams integer[], p_wake text,
    p_ids text[], p_tenants text[], p_digests text[], p_sizes integer[], p_documents jsonb[])
    returns table (action text, ids text[], id text, tenant text, digest text)
    language plpgsql
    set enable_seqscan = off
    set jit = off
    set plan_cache_mode = force_generic_plan
as $$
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
    v_stream   ${schema}.stream;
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
          left join lateral (select d.tenant, (select e.state #>> '{}' from ${schema}.entity e
                                                where e.tenant = d.tenant and e.type = p_definition and e.id = i.id) as digest
                               from ${schema}.document_id d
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
        delete from ${schema}.document_id d where d.definition = p_definition and d.id = any (v_removed);
    end if;
    if v_placed is not null then
        insert into ${schema}.document_id (definition, id, tenant)
        select p_definition, p_ids[n], p_tenants[n] from pg_catalog.unnest(v_placed) n;
    end if;
    if pg_catalog.cardinality(v_placed) is distinct from pg_catalog.cardinality(v_removed) then
        update ${schema}.document_definition d
           set documents = d.documents + coalesce(pg_catalog.cardinality(v_placed), 0) - coalesce(pg_catalog.cardinality(v_removed), 0)
         where d.name = p_definition;
    end if;
    if exists (select from ${schema}.document_failure f where f.definition = p_definition) then
        delete from ${schema}.document_failure f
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
                insert into ${schema}.entity (version, tenant, type, id, deleted, state)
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
            insert into ${schema}.entity as e (version, tenant, type, id, deleted, state)
            select 1, v_tenants[i], p_definition, v_ids[i], v_rows[i] is null, pg_catalog.to_jsonb(p_digests[v_rows[i]])
              from pg_catalog.generate_series(1, pg_catalog.cardinality(v_ids)) i
            on conflict (tenant, type, id) do update set version = e.version + 1, deleted = excluded.deleted, state = excluded.state
            returning e.no, e.version
        )
        select array_agg(c.no), array_agg(c.version) into v_entities, v_versions from changed c;
    end if;
    with written as (
        insert into ${schema}.event (entity_no, version, id, size, type, deleted, streams, payload)
        select v_entities[i], v_versions[i], pg_catalog.gen_random_uuid(), coalesce(p_sizes[v_rows[i]], 4),
               p_definition || case when v_rows[i] is null then '.deleted' else '.saved' end, v_rows[i] is null, p_streams,
               coalesce(p_documents[v_rows[i]], 'null')
          from pg_catalog.generate_series(1, pg_catalog.cardinality(v_ids)) i
        returning seq
    )
    select array_agg(w.seq) into v_seqs from written w;

    for v_stream in select s.* from ${schema}.stream s where s.no = any (p_streams) loop
        insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
        select ${schema}.outbox_id(v_stream.lane), w.seq, v_stream.lane, v_stream.no,
               case when v_stream.partitions = 1 then 0
                    else ${schema}.append_partition(v_stream, v_tenants[w.i], p_definition, v_ids[w.i]) end
          from pg_catalog.unnest(v_seqs) with ordinality w (seq, i);
        v_key := case when p_wake <> 'NEVER' then (${schema}.wake_keys())[v_stream.lane + 1] end;
        v_notified := ${schema}.wake(v_key, 'fanout_appended_' || pg_catalog.lpad(pg_catalog.to_hex(v_key), 16, '0'), p_wake = 'ALWAYS');
    end loop;
    return query select 'appended', v_ids, null::text, null::text, null::text;
end
$$;

-- Records who stores SQL. Every runner can write both tables, but can name only a role whose privileges it has.
create or replace function ${schema}.document_record_author() returns trigger
language plpgsql set search_path = pg_catalog, pg_temp as $$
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

-- Returns the ids that meet a condition, printed as a node prints them. Runs with the caller's privileges, in a read-only
-- subtransaction that is always rolled back. The cursor refuses several statements.
create or replace function ${schema}.document_matching_ids(p_query text, p_path text, p_condition text) returns text[]
language plpgsql volatile set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO' as $$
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

-- Returns whether the current role can read or call anything that another role cannot.
create or replace function ${schema}.document_reads_more_than(p_role oid) returns boolean
language sql stable set search_path = pg_catalog, pg_temp as $$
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

-- Evaluates a condition in the caller's session. Returns null if no node has stored the query of the definition's current version.
--
-- The caller wrote the condition and a node wrote the query, and neither may gain the other's privileges. The query runs directly if
-- its author has the caller's privileges, or could replace this function anyway. Otherwise it runs as the weaker of the two roles, in
-- a temporary SECURITY DEFINER function. SET ROLE would not do, because the query could undo it.
create or replace function ${schema}.document_evaluate_condition(p_definition text, p_condition text) returns text[]
language plpgsql volatile set search_path = pg_catalog, pg_temp set row_security = on as $$
declare
    v_query  text;
    v_path   text;
    v_author regrole;
    v_ids    text[];
begin
    select d.id_query, d.id_query_path, to_regrole(quote_ident(d.id_query_author)) into v_query, v_path, v_author
      from ${schema}.document_definition d
     where d.name = p_definition and d.id_query_fingerprint = d.fingerprint;
    if v_query is null or v_author is null then
        return null;
    end if;
    -- A policy could hide rows from the caller that the node sees. With row_security off, the query fails instead.
    perform set_config('row_security', (v_author = to_regrole(quote_ident(current_user)))::text, true);
    if pg_has_role(v_author, session_user, 'usage')
       or pg_has_role(v_author, (select c.relowner from pg_class c where c.oid = '${schema}.document_job'::regclass), 'usage') then
        return ${schema}.document_matching_ids(v_query, v_path, p_condition);
    end if;
    if not has_database_privilege(current_database(), 'temporary')
       or not (pg_has_role(v_author, 'usage') or pg_has_role(v_author, current_user, 'usage'))
          and ${schema}.document_reads_more_than(v_author) then
        raise warning using
            message = format('role %I cannot safely run the query of role %s, so the condition is not checked and all documents may be'
                             ' refreshed', current_user, v_author),
            hint = 'Pass ids => array(select id::text from ... where ...) instead.';
        return null;
    end if;
    create function pg_temp.fanout_matching_ids(text, text, text) returns text[] language sql security definer
        as 'select ${schema}.document_matching_ids($1, $2, $3)';
    if pg_has_role(v_author, 'usage') then
        execute format('alter function pg_temp.fanout_matching_ids owner to %s', v_author);
    end if;
    execute 'select pg_temp.fanout_matching_ids($1, $2, $3)' into v_ids using v_query, v_path, p_condition;
    drop function pg_temp.fanout_matching_ids;
    return v_ids;
end
$$;

-- Requests a refresh of all documents, of those with the given ids, or of those whose row meets an SQL condition. A condition that
-- cannot be evaluated here is stored. A node runs it only if the caller has the node's privileges, and otherwise refreshes everything.
-- A caller that lacks a privilege for the query or the condition gets a warning and a refresh of all documents.
create or replace function ${schema}.refresh_documents(definition text, ids text[] default null, condition text default null,
                                                       force boolean default false) returns void
language plpgsql volatile as $$
#variable_conflict use_variable
declare
    v_ids    text[] := pg_catalog.array_remove(ids, null);
    v_denial text;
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
    if condition is not null then
        begin
            v_ids := ${schema}.document_evaluate_condition(definition, condition);
        exception
            when insufficient_privilege then
                v_denial := sqlerrm;
            when undefined_table or undefined_function or undefined_object then
                -- The search path skips a schema without USAGE. The condition is wrong only if the query works without it.
                begin
                    perform ${schema}.document_evaluate_condition(definition, 'false');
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
    insert into ${schema}.document_job (definition, reason, keys, condition, force, confirmed)
    values (definition, 'request', v_ids, case when v_ids is null then condition end, force is true, ids is not null);
    perform ${schema}.document_append(definition || '.refreshes', 'continue', '[]');
end
$$;

-- Returns the ids that only a confirmation may delete, possibly with duplicates.
create or replace function ${schema}.document_held_ids(p_definition text) returns setof text
language sql stable as $$
    select pg_catalog.unnest(p.ids)
      from ${schema}.document_job j
      join ${schema}.document_page p on p.job = j.no
     where j.definition = p_definition and j.state = 'held'
    union all
    select pg_catalog.unnest(d.cancelled_deletions) from ${schema}.document_definition d where d.name = p_definition
$$;

-- Lets the held refreshes of a definition delete their documents. Returns the number of those deletions.
create or replace function ${schema}.confirm_document_deletions(definition text) returns bigint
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
-- Its held deletions stay protected, and the changes that waited for its count continue.
create or replace function ${schema}.cancel_document_refresh(refresh bigint) returns boolean
language plpgsql volatile as $$
declare
    v_job record;
begin
    select j.definition, j.state into v_job from ${schema}.document_job j where j.no = refresh and j.reason = 'request' for update;
    if not found then
        return false;
    end if;
    if v_job.state = 'held' then
        update ${schema}.document_definition d
           set cancelled_deletions = array(select pg_catalog.unnest(d.cancelled_deletions)
                                           union
                                           select pg_catalog.unnest(p.ids) from ${schema}.document_page p where p.job = refresh)
         where d.name = v_job.definition;
    end if;
    delete from ${schema}.document_job j where j.no = refresh;
    update ${schema}.document_job j set not_before = '-infinity'
     where j.definition = v_job.definition and j.state = 'waiting' and j.error is null and j.not_before > pg_catalog.clock_timestamp();
    return true;
end
$$;

create or replace view ${schema}.document_refreshes as
select j.no as refresh, j.definition, j.reason, j.state, j.done, j.total, j.deletions as held_deletions, j.requested_at, j.error
  from ${schema}.document_job j;

create or replace view ${schema}.document_failures as
select f.definition, f.id, f.cause, f.attempts, f.failed_at, f.retry_at
  from ${schema}.document_failure f;

-- One row per watched table and lookup. Hides the rows of a replaced definition, which a node of an earlier release leaves behind.
create or replace view ${schema}.document_watches as
select w.definition, w.table_name, w.key_columns, w.columns, w.lookup, w.derived, w.missing_indexes
  from ${schema}.document_watch w
  join ${schema}.document_definition d on d.name = w.definition and d.fingerprint = w.fingerprint;

-- One row per definition, with the results of the sweep.
create or replace view ${schema}.document_status as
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
       coalesce(j.held_deletions, 0)::bigint as held_deletions, coalesce(f.failing, 0) as failing,
       w.swept_at, clock_timestamp() - w.swept_at as sweep_age, coalesce(w.repairs, 0) as sweep_repairs
  from ${schema}.document_definition d
  left join unresolved l on l.definition = d.name
  left join jobs j on j.definition = d.name
  left join failures f on f.definition = d.name
  left join ${schema}.document_sweep w on w.definition = d.name;

-- One row per definition and kind. Nodes copy the rows into the status, and the doctor reads them directly.
create or replace view ${schema}.document_problems as
select s.definition, 'document_trigger' as kind, 'ERROR' as severity,
       'Documents ' || s.definition || ' can miss changes: '
           || string_agg(format('the triggers of %I.%I are %s', s.schema_name, s.table_name, f.fault), '; ' order by s.table_name)
           || '.' as cause,
       'Run the SQL from Documents.triggerSql or fanout documents trigger-sql as an appender that owns the tables, or restart with'
           ' installTriggers(). Enable disabled triggers with ALTER TABLE.' as remedy
  from ${schema}.document_source s
 cross join lateral ${schema}.document_trigger_fault(s.schema_name, s.table_name, s.function_name, s.marker, s.triggers) f (fault)
 where f.fault is not null
 group by s.definition
union all
select w.definition, w.kind, w.severity, w.cause, w.remedy from ${schema}.document_warning w
union all
select f.definition, 'document_failed', 'ERROR',
       format(case count(*) when 1 then '%s document of %s cannot be loaded or appended, and keeps its previous content.'
                            else '%s documents of %s cannot be loaded or appended, and keep their previous content.' end,
              count(*), f.definition),
       format('Read the causes in the view ${schema}.document_failures, and correct the rows or the query. To retry at once, run:'
              ' select ${schema}.refresh_documents(%1$L, array(select id from ${schema}.document_failures where definition = %1$L))',
              f.definition)
  from ${schema}.document_failure f
 group by f.definition
union all
select j.definition, 'document_deletions', 'ERROR',
       format('A refresh of documents %s would delete %s of them, and waits for confirmation.', j.definition, sum(j.deletions)),
       format('Check the query. Only if losing these documents is acceptable, run: select ${schema}.confirm_document_deletions(%L)', j.definition)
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
       format('Watch its progress in the view ${schema}.document_refreshes. Check that %s.refresher runs.', j.definition)
  from ${schema}.document_job j
 where j.reason = 'change' and j.requested_at < clock_timestamp() - interval '5 minutes'
 group by j.definition;
