-- Notes the event whose call begins. Returns no row if the lease is stale.
-- Writes: lease by primary key · Locks: that row
-- The commit does not wait for a synchronous standby, because it only has to outlast the caller's process.
update ${schema}.lease
   set calling = :event
 where resource = :resource and token = :token and node is not null
returning pg_catalog.set_config('synchronous_commit', 'local', true)
