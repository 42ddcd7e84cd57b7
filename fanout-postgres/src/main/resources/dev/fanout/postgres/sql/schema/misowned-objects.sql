-- Returns the objects of fanout's migrations that belong to another role than its tables do, with the statements that correct each.
-- The former owner keeps its privileges, because the application may use that role.
-- Triggers of documents have owners of their own, and the timeline's functions may need one that can call the server's functions.
-- Parameters: none. The caller fills in the names of the objects
-- Reads: catalogs · Locks: nothing · Index: none needed
select o.name, o.owner, o.relation, r.rolsuper as of_superuser,
       o.definer and not pg_catalog.pg_has_role(o.owner, t.relowner, 'usage') as fails,
       pg_catalog.format('alter %s %s owner to %s;' || case when r.rolsuper then '' else ' grant all on %1$s %2$s to %4$s;' end,
                         o.kind, o.name, t.relowner::regrole, o.owner::regrole) as remedy
  from pg_catalog.pg_namespace n
  join pg_catalog.pg_class t on t.relnamespace = n.oid and t.relname = 'outbox'
 cross join pg_catalog.string_to_array('${objects}', ',') known (names)
 cross join lateral (
       select case c.relkind when 'S' then 'sequence' else 'table' end as kind, pg_catalog.format('%I.%I', n.nspname, c.relname) as name,
              c.relowner as owner, case when c.relkind <> 'S' then c.oid end as relation, false as definer
         from pg_catalog.pg_class c
        where c.relnamespace = n.oid and c.relkind in ('r', 'p', 'v', 'S') and c.relname = any (known.names)
       union all
       select 'function', pg_catalog.format('%I.%I(%s)', n.nspname, p.proname, pg_catalog.oidvectortypes(p.proargtypes)),
              p.proowner, null, p.prosecdef
         from pg_catalog.pg_proc p
        where p.pronamespace = n.oid and p.proname = any (known.names)
          and p.proname not in ('timeline', 'wal_timeline')) o
  join pg_catalog.pg_roles r on r.oid = o.owner
 where n.nspname = (pg_catalog.parse_ident('${schema}'))[1] and o.owner <> t.relowner
 order by o.name
