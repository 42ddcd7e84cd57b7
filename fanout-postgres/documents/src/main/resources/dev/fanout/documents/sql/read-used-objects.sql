-- Returns the catalog and oid of each function, operator, type and collation that a view's own query uses.
-- Parameters: 1 view
select distinct d.refclassid::bigint, d.refobjid::bigint
  from pg_catalog.pg_rewrite r
  join pg_catalog.pg_depend d on d.classid = 'pg_catalog.pg_rewrite'::regclass and d.objid = r.oid
 where r.ev_class = ?::oid and r.ev_type = '1' and d.refclassid <> 'pg_catalog.pg_class'::regclass
 order by 1, 2
