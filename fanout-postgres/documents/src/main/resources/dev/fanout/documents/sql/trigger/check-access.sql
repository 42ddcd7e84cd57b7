-- Notes a gap for check-coverage.sql once the triggers' owners can record again, if they may have lacked the rights in between.
--
-- A trigger without rights leaves no trace, and the rights may be back before a node looks. The entries therefore hold the xmin of
-- each catalog row that the rights depend on, and an entry that is gone means a possible gap. A superuser depends on none.
-- Parameters: 1 definition
-- Locks: the caller holds the definition's row
with d as (select name, trigger_access from ${schema}.document_definition where name = ?),
owner as (
    select distinct r.oid, r.rolsuper
      from ${schema}.document_source s
      join d on d.name = s.definition
      join pg_catalog.pg_namespace n on n.nspname = s.schema_name
      join pg_catalog.pg_proc f on f.pronamespace = n.oid and f.proname = s.function_name and f.pronargs = 0
      join pg_catalog.pg_roles r on r.oid = f.proowner
), entry (token) as (
    select concat_ws(':', 'grants', n.xmin, c.xmin, f.xmin)
      from pg_catalog.pg_class c, pg_catalog.pg_namespace n, pg_catalog.pg_proc f
     where c.oid = pg_catalog.to_regclass('${schema}.document_change') and n.oid = c.relnamespace
       and f.pronamespace = n.oid and f.proname in ('document_changed', 'document_wake_key', 'wake_keys', 'wake_key')
       and exists (select from owner where not rolsuper)
    union
    select concat_ws(':', 'member', m.roleid, m.member, m.xmin)
      from owner o
      join pg_catalog.pg_auth_members m on pg_catalog.pg_has_role(o.oid, m.member, 'member')
     where not o.rolsuper
       and (pg_catalog.has_schema_privilege(m.roleid, pg_catalog.to_regnamespace('${schema}'), 'usage')
            or pg_catalog.has_table_privilege(m.roleid, pg_catalog.to_regclass('${schema}.document_change'), 'insert'))
), current (access) as (
    select case when exists (select from owner o where not ${schema}.document_can_record(o.oid)) then '{denied}'
                else array(select token from entry order by 1) end
), stored as (
    update ${schema}.document_definition u set trigger_access = c.access
      from d, current c
     where u.name = d.name and u.trigger_access is distinct from c.access
)
insert into ${schema}.document_missed (definition)
select d.name from d, current c where c.access <> '{denied}' and not d.trigger_access <@ c.access
