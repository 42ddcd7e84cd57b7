-- fanout: the checks of document triggers, and data-only restores with enabled triggers.

-- The versions of the grants and memberships that let the triggers' owners record changes, or {denied}.
alter table ${schema}.document_definition add column trigger_access text[];

-- Returns whether a trigger function with this owner can record changes. MUST match the checks in it and in document_changed.
create function ${schema}.document_can_record(p_role oid) returns boolean
language sql stable as $$
    select pg_catalog.has_schema_privilege(r.oid, c.relnamespace, 'usage')
       and pg_catalog.has_table_privilege(r.oid, c.oid, 'insert')
       and (select count(distinct f.proname) = 4 from pg_catalog.pg_proc f
             where f.pronamespace = c.relnamespace and f.proname in ('document_changed', 'document_wake_key', 'wake_keys', 'wake_key')
               and pg_catalog.has_function_privilege(r.oid, f.oid, 'execute'))
       and (not c.relrowsecurity or r.rolsuper or r.rolbypassrls
            or not c.relforcerowsecurity and pg_catalog.pg_has_role(r.oid, c.relowner, 'usage'))
      from pg_catalog.pg_class c, pg_catalog.pg_roles r
     where c.oid = pg_catalog.to_regclass('${schema}.document_change') and r.oid = p_role
$$;

grant execute on function ${schema}.document_can_record to public;

-- Returns what is wrong with a table's triggers, or null. Finds objects in the catalogs, so it needs no rights on their schema.
create or replace function ${schema}.document_trigger_fault(p_schema text, p_table text, p_function text, p_marker text, p_triggers integer)
returns text
language sql stable as $$
    select case
               when (select count(*) from pg_catalog.pg_trigger t where t.tgrelid = c.oid and t.tgfoid = f.oid) < p_triggers then 'missing'
               when pg_catalog.strpos(f.prosrc, p_marker) = 0 then 'outdated'
               when exists (select from pg_catalog.pg_trigger t where t.tgfoid = f.oid and t.tgenabled not in ('O', 'A')) then 'disabled'
               when not ${schema}.document_can_record(f.proowner) then 'owned by a role that is not an appender'
           end
      from (select) one
      left join pg_catalog.pg_namespace n on n.nspname = p_schema
      left join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = p_table
      left join pg_catalog.pg_proc f on f.pronamespace = n.oid and f.proname = p_function and f.pronargs = 0
$$;

-- A data-only restore loads attachment first, whose trigger fills child_filter. The dump's own rows must then not fail as duplicates.
create function ${schema}.skip_known_child_filter() returns trigger
language plpgsql volatile as $$
begin
    if exists (select from ${schema}.child_filter f
                where f.child = new.child and f.attachment = new.attachment and f.digest = new.digest) then
        return null;
    end if;
    return new;
end
$$;

create trigger skip_known_child_filter before insert on ${schema}.child_filter
   for each row execute function ${schema}.skip_known_child_filter();

grant execute on function ${schema}.skip_known_child_filter to public;
