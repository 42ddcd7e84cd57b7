-- Increments a node's heartbeat, and stores its listener's backend and its relays' last poll times. One row, updated in place: once in two
-- seconds, HOT (none of it is in an index, fillfactor leaves room).
-- Parameters: 1 pid int or null · 2 that backend's start timestamptz or null · 3 how long ago a relay polled each lane, from lane 0 on
--   (microseconds, null for never) · 4 node
-- Writes: node by primary key · Locks: that row
-- Updates no row if others have removed the node.
-- The commit does not wait for a synchronous standby, whose absence must not cost a node its leases or delay a handover.
update ${schema}.node
   set heartbeat = heartbeat + 1, listener_pid = ?, listener_start = ?,
       looked_at = (select pg_catalog.array_agg(pg_catalog.clock_timestamp() - l.age * interval '1 microsecond' order by l.nth)
                      from unnest(?::bigint[]) with ordinality l (age, nth))
 where id = ? and pg_catalog.set_config('synchronous_commit', 'local', true) is not null
