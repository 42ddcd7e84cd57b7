-- Finds a table or view by its name in SQL syntax, or else by its exact name.
-- Parameters: 1 name · 2 name
select c.oid::bigint, n.nspname, c.relname, c.relkind::text,
       c.relkind = 'p' or exists (select from pg_catalog.pg_inherits i where c.oid in (i.inhrelid, i.inhparent)) as by_row
  from pg_catalog.pg_class c
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
 where c.oid = coalesce(pg_catalog.to_regclass(?), pg_catalog.to_regclass(pg_catalog.quote_ident(?)))
