-- Appends to many entities in the caller's transaction, in one round trip: all, or at the first refusal none.
--
-- Parameters, one element per append: 1 tenants text[] · 2 types text[] · 3 ids text[] · 4 expecting bigint[]
--   · 5 source versions bigint[] · 6 states text[] (JSON) · 7 keys text[] (4-7 with null elements)
--   one element per event: 8 append's number int[] (from 1) · 9 ids uuid[] · 10 types text[] · 11 payloads text[]
--   · 12 headers text[] · 13 tombstones boolean[]
--   one element per route: 14 append's number int[] · 15 lanes int[] · 16 streams int[] · 17 partitions int[]
--   · 18 wake keys bigint[] (one per lane; null: no wake) · 19 wake channels text[] · 20 wake always boolean
-- Returns nth (the append's number), status, entity_no, first_version, stored_source_version, event_ids: one row per
--   append in locking order. If the last row's status is 'conflict' or 'regressed', nothing was written and the rows before
--   it are void.
-- Reads and writes: entity, event, outbox. Locks: the entities' rows by (tenant, type, id), until the transaction ends.
-- Why not one set-based statement, like append-distinct-batch.sql: an append may be refused, and one entity may occur many times.
select nth, status, entity_no, first_version, stored_source_version, event_ids
  from ${schema}.append_batch(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
