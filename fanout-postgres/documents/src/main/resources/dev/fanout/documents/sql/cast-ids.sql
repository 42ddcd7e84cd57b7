-- Fails unless the ids are values of the id's type.
-- Parameters: an array per id column
select ${arrays}
