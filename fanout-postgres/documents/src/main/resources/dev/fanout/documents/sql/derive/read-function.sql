-- Returns a function's name, qualified unless it is built in.
-- Parameters: 1 function
select case when p.oid < 16384 then p.proname::text else pg_catalog.format('%s.%I', p.pronamespace::regnamespace, p.proname) end
  from pg_catalog.pg_proc p
 where p.oid = ?::oid
