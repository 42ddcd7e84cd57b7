-- Lists why TRUNCATE would fail, or would leave rows that the replay then counts twice.
-- Reads: the catalog · Locks: nothing
with declared as (select name, pg_catalog.to_regclass(name) as oid from unnest(:tables::text[]) name),
     live as (select c.oid, c.oid::regclass::text as name, c.relname, c.relkind from pg_catalog.pg_class c
               where c.oid in (select oid from declared))
select 'the table ' || name || ' does not exist' from declared where oid is null
union all
select name || ' is not a plain table' from live where relkind not in ('r', 'p')
union all
select 'the table ' || k.conrelid::regclass::text || ' refers to ' || k.confrelid::regclass::text || ' with the foreign key ' || k.conname
  from pg_catalog.pg_constraint k
 where k.contype = 'f' and k.conparentid = 0 and k.confrelid in (select oid from live) and k.conrelid not in (select oid from live)
union all
select format('the role %1$s lacks TRUNCATE on %2$s (`grant truncate on %2$s to %1$I`)', current_user, name)
  from live where not pg_catalog.has_table_privilege(oid, 'TRUNCATE')
union all
select 'the handler may also write to ' || min(c.oid::regclass::text) || ', as with a schema per tenant, but only ' || t.name
       || ' would be emptied'
  from live t
  join pg_catalog.pg_class c on c.relname = t.relname and c.oid <> t.oid and c.relkind in ('r', 'p') and c.relpersistence <> 't'
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace
 where n.nspname <> '${name}' and n.nspname !~ '^fanout_copy_' and pg_catalog.has_table_privilege(c.oid, 'INSERT')
 group by t.name
