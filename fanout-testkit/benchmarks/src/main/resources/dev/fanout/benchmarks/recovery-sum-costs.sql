-- Sums the statements and the buffers since the last reset, without those of the benchmark's own checks.
select coalesce(sum(s.calls), 0)::bigint, coalesce(sum(s.shared_blks_hit + s.shared_blks_read), 0)::bigint
  from pg_stat_statements s
 where s.query !~ 'pg_stat_statements|as unmeasured'
