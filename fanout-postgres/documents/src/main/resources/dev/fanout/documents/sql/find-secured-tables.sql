-- Returns those of the named tables that have row-level security, and that the current role may read.
-- Parameters: 1 names, each in SQL syntax or exact
select c.oid::text
  from unnest(?::text[]) n (name)
  join pg_catalog.pg_class c on c.oid = coalesce(
           case when n.name ~ '^("([^"]|"")+"|[^[:space:]".]+)([.]("([^"]|"")+"|[^[:space:]".]+))?$'
                then pg_catalog.to_regclass(n.name) end,
           pg_catalog.to_regclass(pg_catalog.quote_ident(n.name)))
 where c.relrowsecurity and pg_catalog.has_any_column_privilege(c.oid, 'select')
