-- Sends a notification on a channel that only the doctor listens to.
-- Parameters: none. The caller replaces ${channel}, as for listen.sql.
-- Reads: nothing · Locks: the notification queue, during the commit
select pg_catalog.pg_notify('${channel}', ''), pg_catalog.set_config('synchronous_commit', 'local', true)
