-- Describes the other transactions that hold a lock on one of the tables or their partitions, the oldest first.
-- Reads: pg_locks, pg_stat_activity · Locks: nothing
select coalesce('backend ' || l.pid || coalesce(' (' || nullif(a.application_name, '') || ')', ''), 'a prepared transaction')
  from pg_catalog.pg_locks l
  left join pg_catalog.pg_stat_activity a on a.pid = l.pid
 where l.granted and l.pid is distinct from pg_catalog.pg_backend_pid()
   and l.database = (select d.oid from pg_catalog.pg_database d where d.datname = current_database())
   and l.relation in (select coalesce(p.relid, pg_catalog.to_regclass(name))::oid from unnest(:tables::text[]) name
                        left join pg_catalog.pg_partition_tree(pg_catalog.to_regclass(name)) p on true)
 group by 1
 order by min(a.xact_start)
 limit 3
