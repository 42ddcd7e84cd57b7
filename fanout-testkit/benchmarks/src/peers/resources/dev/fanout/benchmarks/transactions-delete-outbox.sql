-- Removes the rows of a list.
-- Parameters: 1 ids
delete from hand_outbox where id = any (?)
