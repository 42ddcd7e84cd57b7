-- Returns the GRANT statements that the current role lacks for the tables that a derived lookup names.
-- Parameters: 1 the query's tables · 2 lookup
select format('grant %s to %I;', g.privilege, current_user)
  from pg_catalog.pg_class c
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
 cross join lateral (values
       (format('usage on schema %I', n.nspname), pg_catalog.has_schema_privilege(n.oid, 'usage')),
       (format('select on %I.%I', n.nspname, c.relname), pg_catalog.has_table_privilege(c.oid, 'select'))) g (privilege, held)
 where c.oid = any (?::oid[]) and strpos(?::text, format(' %I.%I ', n.nspname, c.relname)) > 0 and not g.held
