-- Reads which other session holds a lane's wake lock and which node it belongs to, so that only a dead node's session
--   is terminated.
-- Parameters: 1 the lock's key (ChannelNames)
-- Reads: pg_locks (this database, exclusive holders only: appends hold it shared for one expression), pg_stat_activity,
--   node (small) · Locks: nothing
-- Returns the backend's pid, and the number, heartbeat and lease (milliseconds) of its node. These are null if the
--   session belongs to no node: its node left or was removed, or it is this node's previous session, whose loss the
--   server has not detected. A backend start time that this role may not see counts as matching.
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
