-- Stores which children a node can run, and notifies the other nodes.
-- Parameters: 1 children, 2 node, 3 channel
-- Writes: node by primary key · Locks: that row · Notifies only if the node is there
-- The commit does not wait for a synchronous standby, whose absence must not cost a node its leases or delay a handover.
with updated as (
    update ${schema}.node set children = ? where id = ? returning id
)
select pg_catalog.pg_notify(?, ''), pg_catalog.set_config('synchronous_commit', 'local', true) from updated
