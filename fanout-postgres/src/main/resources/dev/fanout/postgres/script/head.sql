-- Installs fanout's schema. Run it as the schema's future owner, in one transaction:
--   psql -1 -v ON_ERROR_STOP=1 -f this-file
-- Applications then open the store in the mode VALIDATE, as members of ${roles}_appender (append only) or ${roles}_runner
-- (append, relay and projections).

-- Roles belong to the cluster, not to a database: a member of a role that two databases use has access to both.
do $$
declare
    others text;
begin
    select pg_catalog.string_agg(distinct d.datname::text, ', ') into others
      from pg_catalog.pg_shdepend s
      join pg_catalog.pg_roles r on r.oid = s.refobjid and s.refclassid = 'pg_catalog.pg_authid'::regclass
      join pg_catalog.pg_database d on d.oid = s.dbid
     where r.rolname in ('${roles}_reader', '${roles}_appender', '${roles}_runner')
       and d.datname <> pg_catalog.current_database();
    if others is not null then
        raise warning 'the roles ${roles}_reader, ${roles}_appender and ${roles}_runner are in use in database %: their members would have access to the events of both databases', others
            using hint = 'Give this database its own roles: generate the script with PostgresStore.script("${name}", rolePrefix).';
    end if;
end
$$;

create schema ${schema};

