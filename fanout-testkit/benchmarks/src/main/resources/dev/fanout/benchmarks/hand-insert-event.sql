-- Writes an event.
-- Parameters: 1 entity · 2 version · 3 type · 4 payload
insert into hand.event (entity, version, type, payload) values (?, ?, ?, ?::jsonb)
