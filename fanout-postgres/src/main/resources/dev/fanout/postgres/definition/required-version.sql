-- The required version, which keeps the nodes of older releases from joining.

-- Raises the required version. Returns true if it is at least p_version afterwards. Returns false and changes nothing while a node of
-- an earlier release is registered, also a dead one. p_feature is unused.
-- Only tests call it, but a node of 0.14 looks it up to check its role's privileges. Drop it in the migration that refuses those nodes.
create or replace function ${schema}.require_version(p_version integer, p_feature text) returns boolean
language plpgsql volatile security definer set search_path = pg_catalog, pg_temp as $$
begin
    if exists (select from ${schema}.flyway_schema_history h where h.version::integer >= p_version) then
        return true;
    end if;
    if not exists (select from ${schema}.flyway_schema_history h where starts_with(h.script, 'V' || p_version || '__')) then
        raise invalid_parameter_value using message = format('the schema has no migration %s: migrate it first', p_version);
    end if;
    -- MUST precede the query: either this transaction sees an older node, or refuse_node_below_required sees the new version.
    perform pg_advisory_xact_lock('${schema}.node'::regclass::oid::integer, 2);
    if exists (select from ${schema}.node n where n.schema_version < p_version) then
        return false;
    end if;
    update ${schema}.flyway_schema_history h
       set version = substring(h.script, '^V([0-9]+)__')
     where h.version is null and substring(h.script, '^V([0-9]+)__')::integer <= p_version;
    return true;
end
$$;

-- A node that was suspended and evicted joins again without reading the history.
create or replace function ${schema}.refuse_node_below_required() returns trigger
language plpgsql volatile as $$
declare
    v_required integer;
begin
    perform pg_catalog.pg_advisory_xact_lock_shared(tg_relid::integer, 2);
    select max(h.version::integer) into v_required from ${schema}.flyway_schema_history h;
    if new.schema_version < v_required then
        raise object_not_in_prerequisite_state using message = pg_catalog.format(
            'node %s cannot join: the schema requires version %s, which its release does not know; upgrade fanout in that process',
            new.name, v_required);
    end if;
    return new;
end
$$;
