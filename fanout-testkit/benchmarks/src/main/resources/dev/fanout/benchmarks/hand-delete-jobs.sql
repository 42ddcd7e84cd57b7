-- Removes jobs that are done.
-- Parameters: 1 ids
delete from hand.job where id = any (?)
