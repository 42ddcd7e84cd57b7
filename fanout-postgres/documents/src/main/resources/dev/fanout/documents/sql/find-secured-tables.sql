-- Returns those of the named tables that the current role may read, subject to row-level security.
-- Parameters: 1 names, each in SQL syntax or exact · 2 whether to include tables whose policies the role bypasses
select c.oid::text
  from unnest(?::text[]) n (name)
  join pg_catalog.pg_class c on c.oid = coalesce(
           case when n.name ~ '^("([^"]|"")+"|[^[:space:]".]+)([.]("([^"]|"")+"|[^[:space:]".]+))?$'
                then pg_catalog.to_regclass(n.name) end,
           pg_catalog.to_regclass(pg_catalog.quote_ident(n.name)))
 where c.relrowsecurity and (?::boolean or pg_catalog.row_security_active(c.oid))
   and pg_catalog.has_any_column_privilege(c.oid, 'select')
