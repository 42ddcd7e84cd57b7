-- Returns the tables and views that this transaction has read, or nothing if none of them has row-level security.
with locked as (
    select c.oid, c.relrowsecurity
      from pg_catalog.pg_locks l
      join pg_catalog.pg_class c on c.oid = l.relation and c.relkind in ('r', 'p', 'v')
     where l.pid = pg_catalog.pg_backend_pid() and l.mode in ('AccessShareLock', 'RowShareLock')
)
select oid::text from locked where exists (select from locked where relrowsecurity)
