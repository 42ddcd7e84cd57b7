-- Configures the transaction that registers streams and children. Read committed, so that it sees the rows of a process
-- that registered first. The commit is synchronous: an attachment lost in a crash would be recreated at a later tail
-- and miss the events in between.
-- Parameters: none
-- Reads: nothing · Locks: nothing
set transaction isolation level read committed, read write
