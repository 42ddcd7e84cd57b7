-- Tells that somebody waits for a child to apply an event, or that a look at it is worth while.
-- Parameters: 1 channel · 2 what is waited for (AwaitedWords)
-- Reads: nothing · Locks: the cluster's one lock of notifying commits, which must not wait for the disk: nothing is lost with it
select pg_catalog.set_config('synchronous_commit', 'off', true), pg_catalog.pg_notify(?, ?)
