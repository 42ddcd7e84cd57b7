-- Lists every privilege on the schema and its objects that the role lacks. The caller keeps those that script/grants.sql grants.
-- Goes by OID, so it works without USAGE on the schema and on a schema of any version.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select p.privilege, 'table' as kind, c.relname::text as name, '${schema}.' || pg_catalog.quote_ident(c.relname) as object
  from pg_catalog.pg_class c
 cross join (values ('select'), ('insert'), ('update'), ('delete')) p (privilege)
 where c.relnamespace = pg_catalog.to_regnamespace('${schema}') and c.relkind in ('r', 'p', 'v')
   and not pg_catalog.has_table_privilege(c.oid, p.privilege)
union all
select 'usage', 'schema', '${name}', '${schema}'
 where not pg_catalog.has_schema_privilege(pg_catalog.to_regnamespace('${schema}')::oid, 'usage')
union all
select 'usage', 'all sequences in schema', 'sequences', '${schema}'
 where exists (select from pg_catalog.pg_sequence s
                 join pg_catalog.pg_class c on c.oid = s.seqrelid
                where c.relnamespace = pg_catalog.to_regnamespace('${schema}')
                  and not pg_catalog.has_sequence_privilege(s.seqrelid, 'usage'))
union all
select 'execute', 'all functions in schema', 'functions', '${schema}'
 where exists (select from pg_catalog.pg_proc f
                where f.pronamespace = pg_catalog.to_regnamespace('${schema}') and f.prorettype <> 'pg_catalog.trigger'::regtype
                  and not pg_catalog.has_function_privilege(f.oid, 'execute'))
 order by kind, privilege, name
