-- Inserts one event into the outbox table.
-- Parameters: 1 event id · 2 entity type · 3 entity · 4 version · 5 event type · 6 payload
insert into outbox (id, aggregatetype, aggregateid, version, type, payload) values (?, ?, ?, ?, ?, ?::jsonb)
