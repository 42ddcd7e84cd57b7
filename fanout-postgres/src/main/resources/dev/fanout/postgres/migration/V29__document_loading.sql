-- Documents are compared and appended inside the server.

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
create function ${schema}.document_publish(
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

-- The function runs with its caller's privileges.
grant execute on function ${schema}.document_publish to public;
