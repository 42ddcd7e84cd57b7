-- Reads how many synchronous standbys a commit requires, how many can confirm it, and the names of the physical standbys. One row.
-- Without pg_read_all_stats, sync_state is null, and every WAL sender counts as available. A logical sender has a database.
-- Parameters: none
-- Reads: settings and statistics · Locks: nothing · Index: none needed
select case when n.names = '' then 0
            else coalesce(pg_catalog.substring(n.names, '(?i)^(?:any|first)? *([0-9]+) *[(]')::integer, 1) end as required,
       (select count(*) from pg_catalog.pg_stat_replication r where r.sync_state is distinct from 'async') as available,
       (select coalesce(pg_catalog.string_agg(distinct coalesce(nullif(r.application_name, ''), 'unnamed'), ', '), '')
          from pg_catalog.pg_stat_replication r
          join pg_catalog.pg_stat_activity a on a.pid = r.pid
         where a.datid is null and r.state is distinct from 'backup'
           and r.application_name not in ('pg_basebackup', 'pg_receivewal', 'barman_receive_wal')) as physical
  from pg_catalog.btrim(pg_catalog.current_setting('synchronous_standby_names')) n (names)
