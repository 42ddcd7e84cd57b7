-- Closes a note, and sets its event's crashes. A former owner may correct the crashes, but MUST NOT close its successor's note.
-- Writes: lease by primary key · Locks: that row
-- The commit does not wait for a synchronous standby, because it only has to outlast the caller's process.
update ${schema}.lease
   set calling = case when token = :token and calling = :event then null else calling end,
       crashed_in = pg_catalog.array_remove(crashed_in, :event::text) || pg_catalog.array_fill(:event::text, array[:crashes::integer])
 where resource = :resource
returning pg_catalog.set_config('synchronous_commit', 'local', true)
