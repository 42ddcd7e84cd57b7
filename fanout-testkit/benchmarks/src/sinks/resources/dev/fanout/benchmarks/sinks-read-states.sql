-- Reads a batch for a store, by the primary key. Parameters: the last row read, and the batch size.
select entity_id, version, payload from backlog where n > ? order by n limit ?
