-- Releases a lease immediately, and notifies the other nodes. The token stays: the next owner's is higher.
-- Parameters: 1 resource, 2 node, 3 token, 4 channel
-- Writes: lease by primary key · Locks: that row · Notifies only if the lease was still the caller's
-- The commit does not wait for a synchronous standby, whose absence must not cost a node its leases or delay a handover.
with freed as (
    update ${schema}.lease set node = null where resource = ? and node = ? and token = ? returning resource
)
select pg_catalog.pg_notify(?, ''), pg_catalog.set_config('synchronous_commit', 'local', true) from freed
