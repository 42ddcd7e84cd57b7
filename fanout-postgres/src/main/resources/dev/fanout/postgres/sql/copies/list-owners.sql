-- Returns the statements that give new copies to the owners of their tables, so that every member of such a role can use and drop them.
-- This role must keep its access, and an owner must be able to read the live table. From PostgreSQL 16 on, a member may lack SET.
-- Reads: the catalog · Locks: nothing
with owned as (select format('%I.%I', :copies::text, c.relname) as copy, c.relowner::regrole as owner, t.place
                 from unnest(:tables::text[]) with ordinality t (name, place)
                 join pg_catalog.pg_class c on c.oid = pg_catalog.to_regclass(t.name)
                where pg_catalog.pg_has_role(c.relowner, 'USAGE') and pg_catalog.has_schema_privilege(c.relowner, c.relnamespace, 'USAGE')
                  and pg_catalog.pg_has_role(c.relowner,
                          case when pg_catalog.current_setting('server_version_num')::integer < 160000 then 'MEMBER' else 'SET' end))
select statement from (
    (select 1, format('alter schema %I owner to %s', :copies::text, owner) from owned order by place limit 1)
    union all
    select distinct 2, format('grant create on schema %I to %s', :copies::text, owner) from owned
    union all
    select 3, format('alter table %s owner to %s', copy, owner) from owned
) steps (step, statement) order by step
