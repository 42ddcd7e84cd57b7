-- Does the work of begin-publication.sql and publish.sql for a few rows, with one statement and smaller plans.
-- Parameters: 1 streams (int[]) · 2 partitions (int[]) · 3 the cached tails (bigint[]) · 4 lane · 5 mark · 6 low[]
--   · 7 high[] of the missing ranges · 8 limit · 9 the most rows to publish this way · 10 byte limit · 11 with events
--   · 12 the repartitioned streams (int[])
-- Returns the columns of publish.sql. Returns no row, and writes nothing, if more rows are due than parameter 9 allows.
-- Reads, writes and locks: as those two statements. MUST be the first statement of its transaction that writes.
select e.running, e.next, e.outbox_id, e.stream, e.partition, e.position,
       (date_part('epoch', e.committed_at) * 1000000)::bigint as committed_at, 0::bigint as tenant_seq,
       ${include:event-columns true}
  from ${schema}.publish_few(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) e
