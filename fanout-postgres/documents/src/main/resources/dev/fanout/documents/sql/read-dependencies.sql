-- Returns the views, tables and user-defined functions that a view reads, directly or through other views.
-- pg_depend omits a reference to a whole row, as in to_jsonb(product), so the stored query tree is searched for one.
-- Parameters: 1 view
with recursive relation (oid) as (
    select ?::oid
    union
    select e.child
      from relation v
      join pg_catalog.pg_class c on c.oid = v.oid
     cross join lateral (
           select d.refobjid from pg_catalog.pg_rewrite r
             join pg_catalog.pg_depend d on d.classid = 'pg_catalog.pg_rewrite'::regclass and d.objid = r.oid
            where c.relkind = 'v' and r.ev_class = c.oid and r.ev_type = '1' and d.refclassid = 'pg_catalog.pg_class'::regclass
            union all
           select i.inhrelid from pg_catalog.pg_inherits i where c.relkind = 'r' and i.inhparent = c.oid) e (child)
), rule as (
    select r.oid, r.ev_action::text as tree
      from relation v
      join pg_catalog.pg_class c on c.oid = v.oid and c.relkind = 'v'
      join pg_catalog.pg_rewrite r on r.ev_class = v.oid and r.ev_type = '1'
), dependency as (
    select d.* from rule r join pg_catalog.pg_depend d on d.classid = 'pg_catalog.pg_rewrite'::regclass and d.objid = r.oid
)
select c.oid::bigint, c.relkind::text as kind, pg_catalog.format('%I.%I', n.nspname, c.relname) as name,
       case when c.relkind = 'v' then pg_catalog.pg_get_viewdef(c.oid) else '' end as body,
       array(select a.attname::text from pg_catalog.pg_attribute a
              where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
                and (exists (select from dependency d
                              where d.refclassid = 'pg_catalog.pg_class'::regclass and d.refobjid = c.oid and d.refobjsubid = a.attnum)
                     or not exists (select from dependency d where d.refclassid = 'pg_catalog.pg_class'::regclass and d.refobjid = c.oid)
                     or exists (select from pg_catalog.pg_inherits i where i.inhrelid = c.oid)
                     or exists (select from rule r where pg_catalog.strpos(r.tree, ':varattno 0 :vartype ' || c.reltype || ' ') > 0))
              order by a.attnum) as columns
  from relation v
  join pg_catalog.pg_class c on c.oid = v.oid
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
union all
select f.oid::bigint, case when f.provolatile = 'i' then 'immutable' else 'function' end, f.proname::text,
       f.prosrc || coalesce(pg_catalog.pg_get_function_sqlbody(f.oid), ''), '{}'
  from pg_catalog.pg_proc f
 where f.oid in (select d.refobjid from dependency d where d.refclassid = 'pg_catalog.pg_proc'::regclass)
   and not exists (select from pg_catalog.pg_depend x where x.classid = 'pg_catalog.pg_proc'::regclass and x.objid = f.oid and x.deptype = 'e')
 order by 3, 4
