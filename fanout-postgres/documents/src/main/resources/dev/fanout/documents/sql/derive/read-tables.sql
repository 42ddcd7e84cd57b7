-- Returns the tables that a relation depends on, each with the first function on the way to it, if any.
-- Parameters: 1 relation
with recursive used (class, id, function) as (
    select 'pg_catalog.pg_class'::regclass::oid, ?::oid, null::name
     union
    select n.class, n.id, coalesce(u.function, n.function)
      from used u,
           lateral (select 'pg_catalog.pg_rewrite'::regclass::oid, r.oid, null::name
                      from pg_catalog.pg_rewrite r
                      join pg_catalog.pg_class c on c.oid = r.ev_class and c.relkind = 'v'
                     where u.class = c.tableoid and r.ev_class = u.id and r.ev_type = '1'
                     union all
                    select d.refclassid, d.refobjid,
                           (select p.proname from pg_catalog.pg_proc p where p.tableoid = u.class and p.oid = u.id)
                      from pg_catalog.pg_depend d
                     where d.classid = u.class and d.objid = u.id and d.deptype = 'n'
                       and u.class in ('pg_catalog.pg_rewrite'::regclass, 'pg_catalog.pg_proc'::regclass,
                                       'pg_catalog.pg_operator'::regclass)) n (class, id, function))
select c.oid, c.relname, u.function
  from used u
  join pg_catalog.pg_class c on c.tableoid = u.class and c.oid = u.id
 where c.relkind in ('r', 'p', 'm', 'f')
 order by 2, 3, 1
