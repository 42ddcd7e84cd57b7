-- Completes the open proofs on an operator's word: removes each rebuild mark, or renews the acceptance of an earlier loss.
-- The note stays, so that a node's later evidence of a loss marks the child again (report-promotion.sql).
-- Parameters: none
-- Reads: incarnation, rebuild (small) · Writes: attachment (small) · Locks: those rows
-- Returns the children.
update ${schema}.attachment a
   set declared = pg_catalog.jsonb_set(a.declared, '{promotion}', (a.declared -> 'promotion') || '{"waiting": [], "proved": true}'),
       needs_rebuild = (a.declared #> '{promotion,accepted}')::boolean,
       loss_accepted_at = case when (a.declared #> '{promotion,accepted}')::boolean then pg_catalog.clock_timestamp() end
 where ${include:awaits-confirmation}
returning a.child
