-- Sets all statement counts to zero.
select pg_stat_statements_reset()
