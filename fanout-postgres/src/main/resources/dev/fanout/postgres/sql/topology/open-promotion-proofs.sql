-- If a move of the database began the new incarnation, notes for each intact child which nodes must report (report-promotion.sql).
-- Only a promoted standby is known to hold a prefix of the commits, so any other move also awaits confirm-move.sql. A child
-- whose earlier loss was accepted counts as intact. MUST precede mark-children-for-rebuild.sql and raise-all-tokens.sql.
-- Parameters: none
-- Reads: incarnation, node, lease (small); cursor and log, one probe per partition
-- Writes: attachment (small) · Locks: those rows, before any lease row
update ${schema}.attachment a
   set declared = a.declared || pg_catalog.jsonb_build_object('promotion', (
           select pg_catalog.jsonb_build_object(
                      'attachment', a.no, 'from', earlier.no, 'to', latest.no, 'accepted', a.needs_rebuild, 'proved', false,
                      'tokens', o.tokens, 'owners', o.owners, 'nodes', array(select n.id from ${schema}.node n),
                      'waiting', o.owners || array(select n.id::text from ${schema}.node n where a.child = any (n.children))
                          || array(select 'operator'::text
                                    where (latest.system, latest.database_oid, latest.table_oid)
                                          <> (earlier.system, earlier.database_oid, earlier.table_oid)
                                       or latest.timeline < earlier.timeline))
             from (select coalesce(sum(l.token), 0) as tokens,
                          coalesce(pg_catalog.array_agg(distinct l.node::text) filter (where l.node is not null), '{}') as owners
                     from ${schema}.lease l where pg_catalog.starts_with(l.resource, 'child/' || a.child || '/')) o))
  from (select * from ${schema}.incarnation i order by i.no desc limit 1) latest,
       (select * from ${schema}.incarnation i order by i.no desc offset 1 limit 1) earlier
 where (latest.system, latest.timeline, latest.database_oid, latest.table_oid)
       <> (earlier.system, earlier.timeline, earlier.database_oid, earlier.table_oid)
   and not ${include:has-cursor-beyond-log}
   and ${include:has-external-store}
   and (not a.needs_rebuild or a.loss_accepted_at > greatest(earlier.began_at, a.attached_at))
