-- Resets a lease's deaths, because its owner has passed the suspected events.
-- Writes: lease by primary key · Locks: that row
-- The commit does not wait for a synchronous standby, because it only has to outlast the caller's process.
update ${schema}.lease
   set deaths = 0
 where resource = :resource and token = :token
returning pg_catalog.set_config('synchronous_commit', 'local', true)
