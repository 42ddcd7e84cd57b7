-- Deletes the expired problems.
-- Skips locked rows, so that two reports cannot deadlock.
-- Parameters: none
-- Reads and writes: problem (small) · Locks: the deleted rows · Index: none needed
delete from ${schema}.problem p
 where (p.kind, p.subject) in (select e.kind, e.subject from ${schema}.problem e
                                where e.expires_at <= pg_catalog.now()
                                  for update skip locked)
