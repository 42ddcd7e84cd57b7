-- Reads a batch for a broker, by the primary key. Parameters: the last row read, and the batch size.
select entity_id, version, payload, event_id, occurred_at from backlog where n > ? order by n limit ?
