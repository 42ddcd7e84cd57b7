-- Removes rows that were handled.
-- Parameters: 1 ids
delete from hand.outbox where id = any (?)
