-- Requires version 53, so that no release before 0.12 starts, and drops what only the nodes of those releases used.
--
-- Nodes of the previous release keep working. They use none of these objects, and require_version now returns true for them at once.
-- This does not call require_version, which also counts the rows of dead nodes: a backup that has such a row could never be opened.

-- MUST precede the deletion: either this transaction sees an older node, or refuse_node_below_required sees the new version.
do $$
begin
    perform pg_catalog.pg_advisory_xact_lock('${schema}.node'::pg_catalog.regclass::oid::integer, 2);
end
$$;

update ${schema}.flyway_schema_history
   set version = substring(script, '^V([0-9]+)__')
 where version is null and substring(script, '^V([0-9]+)__')::integer <= 53;

-- Evicts the older nodes. The row of a dead one would make erase_entities refuse, and one that still runs cannot join again.
-- A lease whose node is gone counts as free, and the next owner's token fences the old one.
delete from ${schema}.node where schema_version < 53;

-- These warnings name a lower required version.
delete from ${schema}.problem where kind = 'rollback_limited';

-- Raises the required version. Returns true if it is at least p_version afterwards. Returns false and changes nothing while a node of
-- an earlier release is registered, also a dead one. p_feature is unused, but nodes of 0.12 pass it.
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

drop trigger refuse_old_node on ${schema}.node;
drop trigger refuse_node_after_erasure on ${schema}.node;
drop trigger document_hand_over on ${schema}.document_missed;
drop function ${schema}.refuse_old_node, ${schema}.refuse_node_after_erasure, ${schema}.document_hand_over,
    ${schema}.document_direct_dependencies, ${schema}.claim_each, ${schema}.claim_line;
