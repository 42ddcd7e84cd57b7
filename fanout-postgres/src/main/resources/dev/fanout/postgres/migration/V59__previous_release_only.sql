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

drop trigger refuse_old_node on ${schema}.node;
drop trigger refuse_node_after_erasure on ${schema}.node;
drop trigger document_hand_over on ${schema}.document_missed;
drop function ${schema}.refuse_old_node, ${schema}.refuse_node_after_erasure, ${schema}.document_hand_over,
    ${schema}.document_direct_dependencies, ${schema}.claim_each, ${schema}.claim_line;
