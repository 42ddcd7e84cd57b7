-- Lists the transactions that hold back vacuum in this database, oldest first, each with the statement that ends it.
-- A transaction of another database counts once it has written, because its id then bounds every new snapshot. VACUUM does not count.
-- seconds is null if the role may not see when the transaction began. The query text is not read: it may hold payloads.
-- Parameters: none
-- Reads: pg_stat_activity, pg_stat_progress_vacuum, pg_prepared_xacts · Locks: nothing · Index: none needed
select pg_catalog.format('the transaction of backend %s (role %I, database %I, application %L)',
                         a.pid, a.usename, a.datname, a.application_name) as what,
       false as prepared,
       coalesce(a.backend_xid, a.backend_xmin)::text as horizon,
       extract(epoch from pg_catalog.clock_timestamp() - a.xact_start) as seconds,
       pg_catalog.format('select pg_terminate_backend(pid) from pg_stat_activity where pid = %s and xact_start = %L;',
                         a.pid, a.xact_start) as remedy
  from pg_catalog.pg_stat_activity a
 where a.pid <> pg_catalog.pg_backend_pid() and a.usesysid is not null and a.datid is not null
   and (a.backend_xid is not null or a.backend_xmin is not null and a.datname = pg_catalog.current_database())
   and (a.backend_type is null or a.backend_type <> 'parallel worker' and a.xact_start is not null)
   and not exists (select from pg_catalog.pg_stat_progress_vacuum v where v.pid = a.pid)
union all
select pg_catalog.format('the prepared transaction %L (role %I, database %I)', x.gid, x.owner, x.database),
       true, x.transaction::text, extract(epoch from pg_catalog.clock_timestamp() - x.prepared),
       pg_catalog.format('rollback prepared %L;', x.gid)
  from pg_catalog.pg_prepared_xacts x
 order by seconds desc nulls last
