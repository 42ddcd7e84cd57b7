-- Appends an event with SQL, and returns its version.
-- Parameters: 1 entity type · 2 entity · 3 event type · 4 payload
select fanout.emit(?, ?, ?, ?::jsonb)
