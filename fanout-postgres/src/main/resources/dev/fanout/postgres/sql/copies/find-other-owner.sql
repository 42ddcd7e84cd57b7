-- Returns the owner of a schema of copies, unless this role has its privileges.
-- Reads: the catalog · Locks: nothing
-- Also returns this role, and whether it can nevertheless fill and read every copy.
select n.nspowner::regrole::text, quote_ident(current_user),
       pg_catalog.has_schema_privilege(n.oid, 'USAGE')
           and not exists (select from pg_catalog.pg_class c, unnest(array['SELECT', 'INSERT', 'DELETE']) needed
                            where c.relnamespace = n.oid and c.relkind = 'r'
                              and (not pg_catalog.has_table_privilege(c.oid, needed) or pg_catalog.row_security_active(c.oid)))
  from pg_catalog.pg_namespace n
 where n.nspname = :copies and not pg_catalog.pg_has_role(n.nspowner, 'USAGE')
