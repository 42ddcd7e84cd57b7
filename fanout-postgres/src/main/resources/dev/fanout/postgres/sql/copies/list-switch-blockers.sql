-- Lists the backends whose locks on a rebuild's tables or copies keep the switch waiting. Deliveries come last; begin-delivery.sql marks
-- them. A statement may quote data, so only a maintenance command is named.
-- Reads: rebuild by primary key, pg_locks, pg_stat_activity · Locks: nothing
-- Returns a description, and whether the backend runs a delivery.
with locks as materialized (select l.* from pg_catalog.pg_locks l where l.granted and l.pid is distinct from pg_catalog.pg_backend_pid())
select coalesce('backend ' || l.pid, 'a prepared transaction')
       || coalesce(' (' || nullif(concat_ws(', ', nullif(a.backend_type, 'client backend'), 'role ' || a.usename, nullif(a.application_name, ''),
                                            upper((regexp_match(a.query, '^(autovacuum: )*\s*(vacuum|analyze|reindex|cluster)\M', 'i'))[2]),
                                            a.state), '') || ')', '')
       || ' holds ' || l.mode || ' on ' || l.relation::regclass::text,
       exists (select from locks d where d.pid = l.pid and (d.locktype, d.classid, d.objsubid) = ('advisory', 1718908022, 2)) as delivers
  from locks l
  left join pg_catalog.pg_stat_activity a on a.pid = l.pid
 where l.locktype = 'relation' and l.mode not in ('AccessShareLock', 'SIReadLock')
   and l.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
   and l.relation in (select unnest(array[c.oid, o.oid])
                        from ${schema}.rebuild r
                       cross join unnest(r.tables) t (name)
                        join pg_catalog.pg_class c on c.oid = pg_catalog.to_regclass(t.name)
                        left join pg_catalog.pg_class o on o.relname = c.relname and o.relnamespace = pg_catalog.to_regnamespace(:copies)
                       where r.no = :rebuild)
 order by delivers, l.mode in ('RowShareLock', 'RowExclusiveLock'), a.xact_start
