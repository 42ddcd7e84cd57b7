-- Lists this session's settings, and the overrides of synchronous_commit and session_replication_role for other writers.
-- A writer is a role that may append, or any role if documents watch tables. The providers' own roles are exempt.
-- target: what ALTER must name to change the value; empty if the client has set it. Needs no privilege.
-- Parameters: none
-- Reads: settings and catalogs · Locks: nothing · Index: none needed
with overrides as (
    -- PostgreSQL's precedence: role in database, role, database, all roles.
    select distinct on (r.oid, e.name) r.oid as role, r.rolname, e.name, e.value,
           case when s.setrole <> 0 and s.setdatabase <> 0 then pg_catalog.format('role %I in database %I', r.rolname, d.datname)
                when s.setrole <> 0 then pg_catalog.format('role %I', r.rolname)
                when s.setdatabase <> 0 then pg_catalog.format('database %I', d.datname)
                else 'role all' end as target
      from pg_catalog.pg_database d
      join pg_catalog.pg_db_role_setting s on s.setdatabase in (0, d.oid)
      join pg_catalog.pg_roles r on s.setrole in (0, r.oid) and r.rolcanlogin
     cross join lateral pg_catalog.pg_options_to_table(s.setconfig) e (name, value)
     where d.datname = pg_catalog.current_database() and pg_catalog.has_database_privilege(r.oid, d.oid, 'connect')
     order by r.oid, e.name, s.setrole desc, s.setdatabase desc
), applied as (
    -- limit-check.sql has replaced statement_timeout, so the value at login stands in.
    select s.name,
           case when s.name = 'statement_timeout' then s.reset_val else s.setting end
           || coalesce(s.unit, '') as value,
           case when s.name = 'statement_timeout'
                then coalesce(o.target, pg_catalog.format('role %I', session_user))
                when s.source in ('client', 'session') then ''
                else coalesce(o.target, 'system') end as target,
           true as own
      from pg_catalog.pg_settings s
      left join overrides o on o.name = s.name and o.rolname = session_user
    union all
    select o.name, pg_catalog.lower(o.value), o.target, false
      from overrides o
     where o.name in ('synchronous_commit', 'session_replication_role')
       and o.rolname not in ('rdsadmin', 'cloudsqladmin', 'azuresu')
       and (exists (select from pg_catalog.pg_class c
                     where c.relnamespace = pg_catalog.to_regnamespace('${schema}') and c.relname = 'event'
                       and pg_catalog.has_table_privilege(o.role, c.oid, 'insert'))
            or exists (select from pg_catalog.pg_trigger t where pg_catalog.starts_with(t.tgname, 'fanout_')))
)
select distinct on (a.name, a.target) a.name, coalesce(a.value, '') as value, a.target, a.own
  from applied a
 order by a.name, a.target, a.own desc
