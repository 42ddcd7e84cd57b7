-- Marks children with external stores as needing a rebuild: they may contain events that the database has lost.
-- The children that produce documents write only to this database, so their state is restored with it.
-- Parameters: none
-- Writes: attachment (small) · Locks: those rows, before any lease row (the standard lock order)
update ${schema}.attachment a
   set needs_rebuild = true
 where not a.needs_rebuild and a.detached_at is null and a.kind not in ('TRANSACTIONAL', 'STREAM', 'QUEUE')
   and not exists (select from ${schema}.document_definition d, ${schema}.stream s
                    where s.no = a.stream
                      and a.child in (d.name || '.resolver', d.name || '.refresher', d.name || '.from.' || s.name))
