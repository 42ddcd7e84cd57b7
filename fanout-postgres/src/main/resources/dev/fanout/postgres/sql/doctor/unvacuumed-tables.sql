-- Lists what disables autovacuum for the store's tables, each with the statements that enable it.
-- Parameters: none
-- Reads: settings and catalogs · Locks: nothing · Index: none needed
select pg_catalog.format('the server setting %s is off', s.name) as what,
       pg_catalog.format('alter system set %s = on;%sselect pg_reload_conf();', s.name, pg_catalog.chr(10)) as remedy
  from (values ('autovacuum'), ('track_counts')) s (name)
 where not pg_catalog.current_setting(s.name)::boolean
union all
select pg_catalog.format('table %s has %s = %s', c.relname, r.option, o.option_value),
       pg_catalog.format('alter table ${schema}.%I reset (%s);', c.relname, r.option)
  from pg_catalog.pg_class c
  left join pg_catalog.pg_class t on t.oid = c.reltoastrelid
 cross join lateral (values ('autovacuum_enabled', c.reloptions), ('toast.autovacuum_enabled', t.reloptions)) r (option, options)
 cross join lateral pg_catalog.pg_options_to_table(r.options) o
 where c.relnamespace = pg_catalog.to_regnamespace('${schema}') and c.relkind = 'r'
   and case when o.option_name = 'autovacuum_enabled' then not o.option_value::boolean end
 order by what
