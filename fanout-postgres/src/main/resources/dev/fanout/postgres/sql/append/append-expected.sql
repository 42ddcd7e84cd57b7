-- Appends one event on one route in the caller's transaction, to an entity that must have a certain version, above 0.
--
-- Parameters: 1 deleted boolean (the event is a tombstone) · 2 source version bigint or null · 3 state jsonb or null · 4 as 1
--   · 5 tenant text · 6 type text · 7 id text · 8 expected version bigint · 9 source version bigint or null
--   · 10 event id uuid · 11 bytes of payload and headers int · 12 event type text · 13 stream int · 14 payload jsonb · 15 headers jsonb or null
--   · 16 lane int · 17 lane int · 18 stream int · 19 partition int
--   · 20 wake key bigint (null: no wake) · 21 wake channel text · 22 wake always boolean
-- Returns the entity's version; no row if the append was refused and nothing was written. append.sql then reports why.
-- Reads and writes: entity, event, outbox. Locks: the entity's row, until the transaction ends.
-- Index: entity (tenant, type, id).
-- MUST stay a chain, for the reasons in append-one.sql. MUST NOT insert the entity: expecting version 7 of an absent entity is a conflict.
-- The expected version is compared again with the row that the previous lock holder committed.
with changed as (
    select * from ${schema}.advance_entity(?, ?, ?::jsonb, ?, ?, ?, ?, ?, ?)
), written as (
    insert into ${schema}.event (entity_no, version, id, size, type, deleted, streams, payload, headers)
    select c.no, c.version, ?, ?, ?, c.deleted, array[?::integer], ?::jsonb, ?::jsonb from changed c
    returning seq, version
)
insert into ${schema}.outbox (id, event_seq, lane, stream, partition)
select ${schema}.outbox_id(?), w.seq, ?, ?, ? from written w
returning (select w.version from written w), ${schema}.wake(?, ?, ?)
