-- Terminates the session of a dead node that still holds a lane's wake lock. While that session exists, appends skip
-- their notification.
-- Parameters: 1 the lock's key (ChannelNames) · 2 the backend's pid (read-wake-holder.sql), which MUST still hold the lock: a pid is used again
-- Reads: pg_locks · Locks: nothing
-- Returns how many sessions were signalled.
select count(*) filter (where pg_catalog.pg_terminate_backend(h.pid))
  from (select l.pid
          from (select ?::bigint as key) k
          join pg_catalog.pg_locks l
            on l.locktype = 'advisory' and l.objsubid = 1 and l.mode = 'ExclusiveLock' and l.granted
           and l.classid::bigint = (k.key >> 32) & 4294967295 and l.objid::bigint = k.key & 4294967295
           and l.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
           and l.pid = ?) h
