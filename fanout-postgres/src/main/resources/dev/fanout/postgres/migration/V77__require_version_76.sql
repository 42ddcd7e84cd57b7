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

-- The required version keeps out every node that would drop tombstones, so an erasure need not check the nodes.
${define:erase_entities}
