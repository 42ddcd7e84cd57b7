-- Like find-relation.sql, but needs no rights on the schema, which a role lacks if it reads a table only through a view.
-- Parameters: 1 relation
select c.oid::bigint, n.nspname, c.relname, c.relkind::text,
       c.relkind = 'p' or exists (select from pg_catalog.pg_inherits i where c.oid in (i.inhrelid, i.inhparent)) as by_row
  from pg_catalog.pg_class c
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
 where c.oid = ?::oid
