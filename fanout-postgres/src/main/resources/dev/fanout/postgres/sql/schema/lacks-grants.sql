-- Returns a role's quoted name unless it has a runner's privileges, and fails if the role does not exist. It samples each kind
-- of privilege, because default privileges often cover only some kinds. It names the function, because a DBA may keep private
-- ones in the schema.
-- Parameters: 1 the role's name
-- Reads: catalogs · Locks: nothing · Index: none needed
select pg_catalog.quote_ident(r.name)
  from (select ?::name) r (name)
 where not (pg_catalog.has_schema_privilege(r.name, '${schema}'::regnamespace::oid, 'usage')
            and (select pg_catalog.bool_and(pg_catalog.has_function_privilege(r.name, f.oid, 'execute'))
                   from pg_catalog.pg_proc f
                  where f.pronamespace = '${schema}'::regnamespace and f.proname = 'hold_items')
            and (select pg_catalog.bool_and(pg_catalog.has_table_privilege(r.name, '${schema}.lease', p))
                   from pg_catalog.unnest(array['select', 'insert', 'update', 'delete']) p)
            and (select pg_catalog.bool_and(pg_catalog.has_sequence_privilege(r.name, c.oid, 'usage'))
                   from pg_catalog.pg_class c
                  where c.relnamespace = '${schema}'::regnamespace and c.relkind = 'S'))
    -- A migration extends the privileges of every role but the owner of the older tables.
    or exists (select from pg_catalog.pg_class o
                 join pg_catalog.pg_class c on c.relnamespace = o.relnamespace and c.relkind in ('r', 'p', 'v')
                where o.oid = '${schema}.lease'::regclass and pg_catalog.pg_get_userbyid(o.relowner) = r.name
                  and not pg_catalog.has_table_privilege(r.name, c.oid, 'select, insert'))
