-- Returns a type, or the base type of a domain. The name does not depend on the search path.
-- Parameters: 1 type
with recursive base (oid) as (
    select ?::oid
     union all
    select t.typbasetype from base b join pg_catalog.pg_type t on t.oid = b.oid and t.typtype = 'd')
select t.oid,
       case when t.typnamespace = 'pg_catalog'::regnamespace then pg_catalog.format_type(t.oid, -1)
            else pg_catalog.format('%s.%I', t.typnamespace::regnamespace, t.typname) end,
       t.typcategory::text, t.typcollation <> 0, case when t.typcategory = 'A' then t.typelem else 0 end
  from base b
  join pg_catalog.pg_type t on t.oid = b.oid and t.typtype <> 'd'
