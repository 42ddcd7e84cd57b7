-- Returns the relations and user-defined functions that a table's SELECT policies read, like read-dependencies.sql.
-- pg_depend lists a policy's own table in any case, so only the stored expression shows whether a subquery reads it.
-- Parameters: 1 table
with dependency as (
    select d.refclassid, d.refobjid, d.refobjsubid, p.polqual::text as tree
      from pg_catalog.pg_class t
      join pg_catalog.pg_policy p on p.polrelid = t.oid and p.polcmd in ('r', '*')
      join pg_catalog.pg_depend d on d.classid = 'pg_catalog.pg_policy'::regclass and d.objid = p.oid
     where t.oid = ?::oid and t.relrowsecurity
)
select c.oid::bigint, c.relkind::text as kind, pg_catalog.format('%I.%I', n.nspname, c.relname) as name,
       pg_catalog.strpos(d.tree, ':relid ' || c.oid || ' ') > 0 as in_subquery,
       array(select a.attname::text from pg_catalog.pg_attribute a
              where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
                and (a.attnum = d.refobjsubid or pg_catalog.strpos(d.tree, ':varattno 0 :vartype ' || c.reltype || ' ') > 0)) as columns
  from dependency d
  join pg_catalog.pg_class c on d.refclassid = 'pg_catalog.pg_class'::regclass and c.oid = d.refobjid
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
union
select f.oid::bigint, 'function', f.proname::text, false, '{}'
  from dependency d
  join pg_catalog.pg_proc f on d.refclassid = 'pg_catalog.pg_proc'::regclass and f.oid = d.refobjid and f.provolatile <> 'i'
 where not exists (select from pg_catalog.pg_depend x where x.classid = d.refclassid and x.objid = f.oid and x.deptype = 'e')
 order by 3, 5
