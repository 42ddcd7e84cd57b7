-- Reads the history policies that were ever set.
-- Parameters: none
-- Reads: stream (small) · Locks: nothing · Index: none needed
select s.no, s.history from ${schema}.stream s where s.history is not null
