-- Returns the statements that give the copies the privileges of their tables, and nothing more, so they also undo default privileges.
-- Skips what this role does not own. A role MUST NOT read more in a copy than in its table:
--  * The copies' schema has the users of all live schemas. If there are several, a grantee must be able to use its table's.
--  * Row security gets no policies, so a copy shows no row to a role that they restrict. Such a role must not write either, or its
--    updates would silently do nothing. An owner of the copy alone is restricted too.
-- Reads: the catalog · Locks: nothing
with copies as (select n.oid, n.nspowner, n.nspacl from pg_catalog.pg_namespace n where n.nspname = :copies),
     live as (select c.oid, c.relname, c.relnamespace, c.relowner, c.relacl, c.relrowsecurity, c.relforcerowsecurity
                from pg_catalog.pg_class c where c.oid in (select pg_catalog.to_regclass(name) from unnest(:tables::text[]) name)),
     pair as (select t.*, c.oid as copy, format('%I.%I', :copies::text, c.relname) as name, c.relowner as copy_owner, c.relacl as copy_acl,
                     c.relrowsecurity as secured, c.relforcerowsecurity as forced
                from live t join copies s on true join pg_catalog.pg_class c on c.relnamespace = s.oid and c.relname = t.relname
               where pg_catalog.pg_has_role(c.relowner, 'USAGE')),
     wanted (object, columns, grantee, privilege) as (
         select p.name, g.columns, a.grantee, a.privilege_type
           from pair p
          cross join lateral (select '', coalesce(p.relacl, pg_catalog.acldefault('r', p.relowner))
                               union all
                              select format('(%I)', l.attname), l.attacl
                                from pg_catalog.pg_attribute l join pg_catalog.pg_attribute c on c.attrelid = p.copy and c.attname = l.attname
                               where l.attrelid = p.oid and not l.attisdropped) g (columns, acl)
          cross join pg_catalog.aclexplode(g.acl) a
          where a.grantee <> p.copy_owner
            and ((select count(distinct relnamespace) from live) = 1 or pg_catalog.has_schema_privilege(a.grantee, p.relnamespace, 'USAGE'))
            and (a.privilege_type = 'SELECT'
                 or a.privilege_type in ('INSERT', 'UPDATE', 'DELETE')
                    and (not p.relrowsecurity or exists (select from pg_catalog.pg_roles r where r.oid = a.grantee and r.rolbypassrls)))
          union
         select format('schema %I', :copies::text), '', a.grantee, a.privilege_type
           from copies s, pg_catalog.pg_namespace n, pg_catalog.aclexplode(coalesce(n.nspacl, pg_catalog.acldefault('n', n.nspowner))) a
          where n.oid in (select relnamespace from live) and a.privilege_type = 'USAGE'
            and a.grantee <> s.nspowner and pg_catalog.pg_has_role(s.nspowner, 'USAGE')),
     granted as (
         select p.name, g.columns, a.grantee, a.privilege_type
           from pair p
          cross join lateral (select '', p.copy_acl
                               union all
                              select format('(%I)', c.attname), c.attacl from pg_catalog.pg_attribute c
                               where c.attrelid = p.copy and not c.attisdropped) g (columns, acl)
          cross join pg_catalog.aclexplode(g.acl) a
          where a.grantee <> p.copy_owner
          union
         select format('schema %I', :copies::text), '', a.grantee, a.privilege_type
           from copies s, pg_catalog.aclexplode(s.nspacl) a
          where a.grantee <> s.nspowner and pg_catalog.pg_has_role(s.nspowner, 'USAGE')),
     -- Revoking a table's privilege also revokes it on the columns, so all grants are repeated after any change.
     change as (select 1 as step, 'revoke %s %s on %s from %s cascade' as pattern, d.*
                  from (table granted except table wanted) d (object, columns, grantee, privilege)
                 union all
                select 2, 'grant %s %s on %s to %s', w.* from wanted w
                 where exists (table granted except table wanted) or exists (table wanted except table granted))
select statement from (
    select step, format(pattern, privilege, columns, object, case grantee when 0 then 'public' else grantee::regrole::text end) from change
    union all
    select 3, format('alter table %s enable row level security', name) from pair where relrowsecurity and not secured
    union all
    select 3, format('alter table %s force row level security', name) from pair
     where relrowsecurity and not forced and (relforcerowsecurity or not pg_catalog.pg_has_role(copy_owner, relowner, 'USAGE'))
) steps (step, statement) order by step
