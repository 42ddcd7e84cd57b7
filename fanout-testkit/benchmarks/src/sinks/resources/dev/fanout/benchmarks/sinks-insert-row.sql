-- Copies one event. Parameters: the columns in order.
insert into backlog (entity_id, version, payload, event_id, occurred_at) values (?, ?, ?, ?::uuid, ?::timestamptz)
