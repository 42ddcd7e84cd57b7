-- Returns a table's virtual generated columns, each with its expression and the columns that the expression reads.
-- Parameters: 1 relation
select a.attname,
       '(' || pg_catalog.pg_get_expr(e.adbin, e.adrelid) || ')::' || pg_catalog.format_type(a.atttypid, a.atttypmod),
       array(select b.attname::text
               from pg_catalog.pg_depend d
               join pg_catalog.pg_attribute b on b.attrelid = d.refobjid and b.attnum = d.refobjsubid
              where d.classid = 'pg_catalog.pg_attrdef'::regclass and d.objid = e.oid
                and d.refclassid = 'pg_catalog.pg_class'::regclass and b.attnum > 0 and b.attnum <> a.attnum
              order by 1) as bases
  from pg_catalog.pg_attribute a
  join pg_catalog.pg_attrdef e on e.adrelid = a.attrelid and e.adnum = a.attnum
 where a.attrelid = ?::oid and a.attgenerated = 'v'
