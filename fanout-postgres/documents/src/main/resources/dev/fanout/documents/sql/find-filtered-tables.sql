-- Returns the tables whose policies can hide rows from a role that reads them, that role, whether the current role can read
-- the table through the same policies, and the table's oid.
--
-- A view reads as its owner unless it has security_invoker, and a function does so if it is SECURITY DEFINER. PostgreSQL records
-- nothing about the text of a query or function, so there a name counts as a use. The current role is taken to have read a table
-- that nothing else accounts for. A partition's own policies do not apply when it is read through its parent.
-- Parameters: 1 the tables and views that were read · 2 the SQL that the current role runs
with recursive relation as (
    select c.* from pg_catalog.pg_class c where c.oid = any (?::oid[])
), me (role) as (
    select oid from pg_catalog.pg_roles where rolname = current_user
), view_use as (
    select d.refclassid, d.refobjid,
           case when exists (select from pg_catalog.pg_options_to_table(v.reloptions) o
                              where case when o.option_name = 'security_invoker' then o.option_value::boolean end)
                then (select role from me) else v.relowner end as role
      from relation v
      join pg_catalog.pg_rewrite r on r.ev_class = v.oid and r.ev_type = '1'
      join pg_catalog.pg_depend d on d.classid = 'pg_catalog.pg_rewrite'::regclass and d.objid = r.oid
), code (body, role) as (
    select concat_ws(' ', ?::text, (select string_agg(pg_catalog.quote_ident(f.proname), ' ')
                                      from view_use u join pg_catalog.pg_proc f on f.oid = u.refobjid
                                     where u.refclassid = 'pg_catalog.pg_proc'::regclass)) collate "C", role
      from me
    union
    select concat(f.prosrc, pg_catalog.pg_get_function_sqlbody(f.oid)) collate "C", case when f.prosecdef then f.proowner else c.role end
      from code c
     cross join lateral regexp_matches(c.body, '"([^"]+)"|((?:[^[:space:][:punct:]]|[_$])+)', 'g') word
      join pg_catalog.pg_proc f on f.proname = coalesce(word[1], lower(word[2]))::name and f.pronamespace <> 'pg_catalog'::regnamespace
), reader (relation, role) as (
    select refobjid, role from view_use where refclassid = 'pg_catalog.pg_class'::regclass
    union
    select t.oid, c.role
      from code c
     cross join lateral regexp_matches(c.body, '"([^"]+)"|((?:[^[:space:][:punct:]]|[_$])+)', 'g') word
      join relation t on t.relname = coalesce(word[1], lower(word[2]))::name
     where pg_catalog.has_any_column_privilege(c.role, t.oid, 'select')
)
select t.oid::regclass::text, a.rolname::text,
       pg_catalog.row_security_active(t.oid)
           and not exists (select from pg_catalog.pg_policy p
                            where p.polrelid = t.oid and p.polcmd in ('r', '*') and 0 <> all (p.polroles)
                              and (select bool_or(pg_catalog.pg_has_role(a.oid, g, 'usage')) <> bool_or(pg_catalog.pg_has_role(g, 'usage'))
                                     from unnest(p.polroles) g where g <> 0)),
       t.oid::text
  from relation t
  left join reader r on r.relation = t.oid
  join pg_catalog.pg_roles a on a.oid = coalesce(r.role, (select role from me))
 where t.relrowsecurity and not a.rolsuper and not a.rolbypassrls
   and (t.relforcerowsecurity or not pg_catalog.pg_has_role(a.oid, t.relowner, 'usage'))
   and (r.role is not null
        or not exists (select from pg_catalog.pg_partition_ancestors(t.oid) p where p.relid <> t.oid and p.relid in (select oid from relation))
           and not exists (select from pg_catalog.pg_inherits i where i.inhrelid = t.oid and i.inhparent in (select oid from relation)))
   and (select bool_or(p.polpermissive and q.passes_all) and bool_and(p.polpermissive or q.passes_all)
          from pg_catalog.pg_policy p
         cross join lateral (select case when p.polqual::text like '{CONST %' then pg_catalog.pg_get_expr(p.polqual, 0) = 'true'
                                         else false end) q (passes_all)
         where p.polrelid = t.oid and p.polcmd in ('r', '*') and p.polqual is not null
           and exists (select from unnest(p.polroles) g (role)
                        where case when g.role = 0 then true else pg_catalog.pg_has_role(a.oid, g.role, 'usage') end)) is not true
 order by 1, 2
