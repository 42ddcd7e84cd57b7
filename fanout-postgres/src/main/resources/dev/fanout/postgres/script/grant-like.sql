-- Grants ${privileges} on ${target} to the roles that have the same privilege on ${model}.
-- Does nothing if a later migration has dropped the target.
do $$
declare
    v_statements text;
begin
    with object as (
        select c.relname as name, 'table ' || c.oid::pg_catalog.regclass as reference, c.relowner as owner, c.relacl as acl
          from pg_catalog.pg_class c where c.relnamespace = '${schema}'::pg_catalog.regnamespace
        union all
        select p.proname, 'function ' || p.oid::pg_catalog.regprocedure, p.proowner, coalesce(p.proacl, pg_catalog.acldefault('f', p.proowner))
          from pg_catalog.pg_proc p where p.pronamespace = '${schema}'::pg_catalog.regnamespace
    )
    select pg_catalog.concat(
               -- PUBLIC may execute a new function by default, and must keep that privilege only if the model grants it.
               (select pg_catalog.string_agg('revoke execute on ' || t.reference || ' from public;', '')
                  from object t where t.name = '${target}' and t.reference like 'function %'),
               (select pg_catalog.string_agg(pg_catalog.format('grant %s on %s to %s;', a.privilege_type, t.reference,
                                                 case a.grantee when 0 then 'public' else a.grantee::pg_catalog.regrole::text end), '')
                  from object t, object m, pg_catalog.aclexplode(m.acl) a
                 where t.name = '${target}' and m.name = '${model}' and a.grantee <> m.owner
                   and pg_catalog.lower(a.privilege_type) = any ('{${privileges}}'::text[])))
      into v_statements
     where exists (select from object m where m.name = '${model}');
    if not found then
        raise undefined_object using message = 'cannot copy the grantees of ${name}.${model} to ${target}: ${model} does not exist';
    end if;
    execute v_statements;
end
$$;
