-- Returns an operator's name, schema and function, whether it is an equality, whether it is a strict, immutable
-- comparison of PostgreSQL or of an operator class, and whether it compares arrays.
-- Parameters: 1 operator
select o.oprname, o.oprnamespace::regnamespace::text, p.oid, o.oprname = '=' and (o.oprcanmerge or o.oprcanhash),
       p.proisstrict and p.provolatile = 'i' and o.oprresult = 'boolean'::regtype
           and (o.oid < 16384 or exists (select from pg_catalog.pg_amop a where a.amopopr = o.oid)),
       o.oprleft = 'anyarray'::regtype
  from pg_catalog.pg_operator o
  join pg_catalog.pg_proc p on p.oid = o.oprcode
 where o.oid = ?::oid
