-- Reads which other session holds a lane's wake lock, and whose it is: so that only a dead node's is ended.
-- Parameters: 1 the lock's key (WakeNames)
-- Reads: pg_locks (this database, exclusive holders only: appends hold it shared, for the time of one expression), pg_stat_activity,
--   node (small) · Locks: nothing
-- Returns the backend's pid, and number, counter and lease (milliseconds) of the node that it listens for; null for a session of nobody: a node
--   that left or was removed, or our own from before the connection was lost, of which the server has not heard that it is gone. A start that this role
--   may not see is taken for the right one.
select l.pid, n.id, n.heartbeat, (extract(epoch from n.lease_length) * 1000)::bigint
  from (select ?::bigint as key) k
  join pg_catalog.pg_locks l
    on l.locktype = 'advisory' and l.objsubid = 1 and l.mode = 'ExclusiveLock' and l.granted
   and l.classid::bigint = (k.key >> 32) & 4294967295 and l.objid::bigint = k.key & 4294967295
   and l.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
   and l.pid <> pg_catalog.pg_backend_pid()
  left join pg_catalog.pg_stat_activity a on a.pid = l.pid
  left join ${schema}.node n
    on n.listener_pid = l.pid and n.listener_start = coalesce(a.backend_start, n.listener_start)
