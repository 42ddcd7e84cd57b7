-- Requires version 76, so that no release before 0.13 starts, and removes the check for older nodes from erase_entities.
--
-- Nodes of the previous release keep working. They still insert node.knows_sets, so that column stays although nothing reads it.
-- This does not call require_version, which also counts the rows of dead nodes: a backup that has such a row could never be opened.

-- MUST precede the deletion: either this transaction sees an older node, or refuse_node_below_required sees the new version.
do $$
begin
    perform pg_catalog.pg_advisory_xact_lock('${schema}.node'::pg_catalog.regclass::oid::integer, 2);
end
$$;

update ${schema}.flyway_schema_history
   set version = substring(script, '^V([0-9]+)__')
 where version is null and substring(script, '^V([0-9]+)__')::integer <= 76;

-- Evicts the older nodes. One that still runs cannot join again.
-- A lease whose node is gone counts as free, and the next owner's token fences the old one.
delete from ${schema}.node where schema_version < 76;

-- As in V65, but without the check of the nodes. The required version keeps out every node that would drop tombstones.
create or replace function ${schema}.erase_entities(
    p_tenants text[], p_types text[], p_ids text[], p_events integer, p_channels text[], out examined integer, out existing integer)
language plpgsql volatile
set lock_timeout = '30s' set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
    c_headers constant text := '{"fanout-erased": "true"}';
    v_no      bigint;
    v_entity  ${schema}.entity;
    v_before  bigint;
    v_routes  record;
    v_rows    bigint;
    v_events  bigint := 0;
    v_lanes   integer[] := '{}';
    v_last    ${schema}.erasure;
    v_types   jsonb := '[]';
begin
    examined := 0;
    existing := 0;
    for i in 1 .. pg_catalog.cardinality(p_ids) loop
        select e.no into v_no from ${schema}.entity e where e.tenant = p_tenants[i] and e.type = p_types[i] and e.id = p_ids[i];
        if found then
            if existing = 0 then
                select e.* into v_entity from ${schema}.entity e where e.no = v_no for no key update;
            else
                select e.* into v_entity from ${schema}.entity e where e.no = v_no for no key update skip locked;
                exit when not found;
            end if;
            existing := existing + 1;

            select r.* into v_last from ${schema}.erasure r where r.entity_no = v_no;
            v_before := coalesce(v_last.version, 0);
            if v_before < v_entity.version or not v_last.nodes_checked then
                select v_types || coalesce(pg_catalog.jsonb_agg(pg_catalog.jsonb_build_array(v_entity.type, t.type)), '[]') into v_types
                  from (select distinct v.type from ${schema}.event v where v.entity_no = v_no and v.version > v_before) t
                 where not exists (select from ${schema}.erased_type k where k.entity_type = v_entity.type and k.event_type = t.type);
                update ${schema}.event v
                   set deleted = true, key = null, span = null, (type, payload, headers, size) = (
                       select coalesce(k.type, v_entity.type || '.deleted'), coalesce(k.payload, 'null'), coalesce(k.headers, c_headers::jsonb),
                              pg_catalog.octet_length(coalesce(k.payload::text || k.headers::text, 'null' || c_headers))
                         from (select) one
                         left join (select v.type, v.payload, pg_catalog.jsonb_strip_nulls(pg_catalog.jsonb_build_object(
                                               'fanout-erased', 'kept',
                                               'fanout-revision', substring(v.headers ->> 'fanout-revision', '^[0-9]{1,9}$'),
                                               'fanout-revision-of', case v.headers ->> 'fanout-revision-of' when v.type then v.type end)) as headers
                                     -- CASE spares the function the large payloads of other events.
                                     where case when v.deleted and (v.type <> v_entity.type || '.deleted' or v.payload <> 'null')
                                                then ${schema}.holds_only_id(v.payload, v_entity.tenant, v_entity.id) end) k on true)
                 where v.entity_no = v_no and v.version > v_before;
                get diagnostics v_rows = row_count;
                v_events := v_events + v_rows + 1;

                select coalesce(pg_catalog.array_agg(s.lane order by s.no), '{}') as lanes,
                       coalesce(pg_catalog.array_agg(s.no order by s.no), '{}') as streams,
                       coalesce(pg_catalog.array_agg(${schema}.append_partition(s, v_entity.tenant, v_entity.type, v_entity.id)
                                                     order by s.no), '{}') as partitions
                  into v_routes
                  from pg_catalog.unnest(${schema}.reached_streams(v_no, v_entity.type)) r (no)
                  join ${schema}.stream s on s.no = r.no;
                perform ${schema}.append(
                    v_entity.tenant, v_entity.type, v_entity.id, v_entity.version, null, null, true, true, null,
                    pg_catalog.gen_random_uuid(), v_entity.type || '.deleted', 'null', c_headers, true,
                    v_routes.lanes, v_routes.streams, v_routes.partitions, null, null, false, 1, null, null, null, null, null);
                v_lanes := v_lanes || v_routes.lanes;

                perform ${schema}.erase_from_rollups(v_entity.tenant, v_entity.type, v_entity.id, v_entity.version + 1);
                insert into ${schema}.erasure (entity_no, version, erased_at, tenant, nodes_checked, types_recorded)
                values (v_no, v_entity.version + 1, pg_catalog.clock_timestamp(), v_entity.tenant, true,
                        coalesce(v_last.types_recorded, true) and v_rows = v_entity.version - v_before)
                on conflict (entity_no) do update
                   set version = excluded.version, erased_at = excluded.erased_at, nodes_checked = true,
                       types_recorded = excluded.types_recorded;
            end if;
        end if;
        examined := i;
        exit when v_events >= p_events;
    end loop;

    if v_events > 0 then
        insert into ${schema}.erasure_counter as c (transactions, erased_at) values (1, pg_catalog.clock_timestamp())
        on conflict (singleton) do update set transactions = c.transactions + 1, erased_at = pg_catalog.clock_timestamp();
        -- MUST follow the counter, whose lock keeps two erasures from waiting for each other's new types.
        insert into ${schema}.erased_type (entity_type, event_type)
        select t.pair ->> 0, t.pair ->> 1 from pg_catalog.jsonb_array_elements(v_types) t (pair)
        on conflict do nothing;
        perform ${schema}.wake(0, p_channels[l.lane + 1], true) from (select distinct pg_catalog.unnest(v_lanes)) l (lane);
    end if;
end
$$;
