-- Lists the tables with more dead rows than live ones, and whether autovacuum will process them.
-- 10,000 is the highest autovacuum threshold that the migrations set: fewer dead rows are normal.
-- Parameters: none
-- Reads: statistics and catalogs · Locks: ACCESS SHARE on the listed tables, to read their size · Index: none needed
select c.relname::text as name, '${schema}.' || pg_catalog.quote_ident(c.relname) as object, s.n_dead_tup as dead, s.n_live_tup as live,
       pg_catalog.pg_total_relation_size(c.oid) as bytes,
       pg_catalog.current_setting('autovacuum')::boolean and coalesce(o.enabled::boolean, true) as enabled,
       s.n_dead_tup > coalesce(o.threshold, pg_catalog.current_setting('autovacuum_vacuum_threshold'))::float8
           + coalesce(o.factor, pg_catalog.current_setting('autovacuum_vacuum_scale_factor'))::float8 * greatest(c.reltuples, 0) as due,
       pg_catalog.format('alter table ${schema}.%I set (autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_scale_factor = 0.02);',
                         c.relname) as tuning
  from pg_catalog.pg_stat_all_tables s
  join pg_catalog.pg_class c on c.oid = s.relid
 cross join lateral (select max(p.option_value) filter (where p.option_name = 'autovacuum_enabled') as enabled,
                            max(p.option_value) filter (where p.option_name = 'autovacuum_vacuum_threshold') as threshold,
                            max(p.option_value) filter (where p.option_name = 'autovacuum_vacuum_scale_factor') as factor
                       from pg_catalog.pg_options_to_table(c.reloptions) p) o
 where s.schemaname = '${name}' and s.n_dead_tup > greatest(10000, s.n_live_tup)
 order by c.relname
