-- Notifies a child's owner that a caller waits for an event, or notifies waiting callers to check again.
-- Parameters: 1 channel · 2 the awaited event (AwaitNotificationCodec)
-- Reads: nothing · Locks: the cluster-wide lock of notifying commits. The commit is asynchronous, because it writes no
--   data.
select pg_catalog.set_config('synchronous_commit', 'off', true), pg_catalog.pg_notify(?, ?)
