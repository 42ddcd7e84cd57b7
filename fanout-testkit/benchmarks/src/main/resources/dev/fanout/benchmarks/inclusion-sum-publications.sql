-- Returns the buffers and microseconds that the publishing statements have used in the current database.
select sum(s.shared_blks_hit + s.shared_blks_read), sum(s.total_exec_time) * 1000
  from pg_stat_statements s
  join pg_database d on d.oid = s.dbid and d.datname = current_database()
 where s.query ~ 'publish_few\(|published_partition\(' and s.query not like '%pg_stat_statements%'
