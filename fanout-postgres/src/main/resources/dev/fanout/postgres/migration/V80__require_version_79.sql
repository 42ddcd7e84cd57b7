-- Requires version 79, so that no release before 0.14 starts, and removes a kind of problem that only release 0.13 wrote.
--
-- Nothing uses node.knows_sets. It stays, because a dump of pg_dump --data-only names it, as does a user's view that selects *.
-- Nodes of the previous release keep working. They still look up require_version, so that function stays although nothing calls it.
-- This does not call it, because it also counts the rows of dead nodes: a backup that has such a row could never be opened.

-- MUST precede the deletion: either this transaction sees an older node, or refuse_node_below_required sees the new version.
do $$
begin
    perform pg_catalog.pg_advisory_xact_lock('${schema}.node'::pg_catalog.regclass::oid::integer, 2);
end
$$;

update ${schema}.flyway_schema_history
   set version = substring(script, '^V([0-9]+)__')
 where version is null and substring(script, '^V([0-9]+)__')::integer <= 79;

-- Evicts the older nodes. One that still runs cannot join again.
-- A lease whose node is gone counts as free, and the next owner's token fences the old one.
delete from ${schema}.node where schema_version < 79;

-- Release 0.13 stored this kind without an expiry, and no later one resolves it.
delete from ${schema}.problem where kind = 'kafka_policy_unknown';
