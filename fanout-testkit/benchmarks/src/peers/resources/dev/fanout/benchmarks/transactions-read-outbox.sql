-- Reads the next list. The lower bound skips the index entries of deleted rows.
-- Parameters: 1 the last id that was handled
select id, payload from hand_outbox where id > ? order by id limit 100
