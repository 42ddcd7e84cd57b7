-- Lists the unlogged tables and sequences of the store, and the unlogged tables that documents watch.
-- A sequence that a table owns follows that table, so tables come first, in the order of their creation.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select pg_catalog.format('%s %I.%I', pg_catalog.initcap(k.kind), n.nspname, c.relname) as name,
       pg_catalog.format('alter %s %I.%I set logged;', k.kind, n.nspname, c.relname) as remedy
  from pg_catalog.pg_class c
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
  join (values ('r', 'table'), ('S', 'sequence')) k (relkind, kind) on k.relkind = c.relkind::text
 where c.relpersistence = 'u'
   and (n.oid = pg_catalog.to_regnamespace('${schema}')
        or exists (select from pg_catalog.pg_trigger t where t.tgrelid = c.oid and pg_catalog.starts_with(t.tgname, 'fanout_')))
 order by k.kind desc, c.oid
