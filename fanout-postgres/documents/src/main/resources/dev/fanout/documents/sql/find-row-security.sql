-- Returns those of the named relations that have row-level security, whether or not it applies to the current role.
-- Parameters: 1 qualified names
select c.oid::regclass::text
  from unnest(?::text[]) n (name)
  join pg_catalog.pg_namespace s on s.nspname = (pg_catalog.parse_ident(n.name))[1]::name
  join pg_catalog.pg_class c on c.relnamespace = s.oid and c.relname = (pg_catalog.parse_ident(n.name))[2]::name
 where c.relrowsecurity
 order by 1
