-- Lists the triggers on the store's tables that do not fire, as an interrupted pg_restore --disable-triggers leaves them.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select pg_catalog.format('%I of table %I', t.tgname, c.relname) as name,
       pg_catalog.format('alter table ${schema}.%I enable trigger %I;', c.relname, t.tgname) as remedy
  from pg_catalog.pg_trigger t
  join pg_catalog.pg_class c on c.oid = t.tgrelid
 where c.relnamespace = pg_catalog.to_regnamespace('${schema}') and t.tgenabled in ('D', 'R')
 order by 1
