-- Stores where a child's former log and its present one begin to differ, after the child has moved to a stream of its own.
--
-- Nodes of the previous release keep working. A running one stops running a moved child. After a restart it reads the new stream,
-- and leaves the rewind to the first owner of this release.

alter table ${schema}.attachment add column diverges_at bigint[]; -- a position for each partition whose owner has yet to rewind
