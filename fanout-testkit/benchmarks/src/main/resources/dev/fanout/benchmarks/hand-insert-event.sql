-- Writes an event.
-- Parameters: 1 entity · 2 version · 3 id · 4 type · 5 payload
insert into hand.event (entity_no, version, id, type, payload)
 values (?, ?, ?, ?, ?::jsonb) returning seq
