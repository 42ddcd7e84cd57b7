-- fanout: parked entities grouped by cause, and rebuilds requested by a process that does not declare the child.

-- Equal for causes whose first lines differ only in words that contain a digit. The key is stored because the regular expression is too
-- slow to run over all of a child's rows in each query. The second cut follows the replacement, so that it does not depend on the
-- length of an id.
alter table ${schema}.parked_entity add column cause_key bigint not null generated always as (
    pg_catalog.hashtextextended(
        pg_catalog.left(
            pg_catalog.regexp_replace(pg_catalog.split_part(pg_catalog.left(cause, 1000), pg_catalog.chr(10), 1) collate "C",
                                      '[A-Za-z_-]*[0-9][0-9A-Za-z_-]*', '0', 'g'),
            300),
        0)) stored;

-- A request is pending until it is answered or expires. A new request deletes those that expired more than an hour ago.
create table ${schema}.rebuild_request (
    id         uuid        primary key,
    child      text        not null,
    options    text[]      not null, -- names of Rebuilds.Option
    expires_at timestamptz not null,
    answered   boolean     not null default false,
    refusal    text                  -- null unless the request was refused or withdrawn
);

-- Existing roles get the privileges that they have on rebuild.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct a.privilege_type, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.rebuild'::regclass and a.grantee <> c.relowner
           and a.privilege_type in ('SELECT', 'INSERT', 'UPDATE', 'DELETE')
    loop
        execute 'grant ' || v_grant.privilege_type || ' on ${schema}.rebuild_request to ' || v_grant.grantee;
    end loop;
end
$$;
