-- append-batch for a large batch. Each text[] arrives as its literal in a bytea, because the driver can stream a bytea
-- without copying it. It is still one statement, so the lock order and the all-or-nothing result are the same.
-- The collation MUST be named: convert_from returns "C", which the function would inherit, and no index has it.
--
-- Parameters: as in append-batch, but 1-3, 6, 7 and 10-12 are bytea (an array literal in UTF-8).
-- Returns the same rows as append-batch.
-- Reads and writes: entity, event, outbox. Locks: the entities' rows by (tenant, type, id), until the transaction ends.
select nth, status, entity_no, first_version, stored_source_version, event_ids
  from ${schema}.append_batch(
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default",
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default",
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default", ?, ?,
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default",
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default", ?, ?,
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default",
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default",
           pg_catalog.convert_from(?, 'UTF8')::text[] collate pg_catalog."default", ?, ?, ?, ?, ?, ?, ?, ?)
