-- Counts the statements executed in the current database since the reset, including BEGIN and COMMIT.
select sum(s.calls)::bigint
  from pg_stat_statements s
  join pg_database d on d.oid = s.dbid and d.datname = current_database()
 where s.query not like '%pg_stat_statements%'
