-- Lets one node at a time install a table's triggers.
-- Parameters: 1 function
select pg_advisory_xact_lock(hashtextextended(?, 0))
