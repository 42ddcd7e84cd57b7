-- fanout: gives up single events. Nodes of earlier releases neither read nor write the table.

-- A request to give up one event. The partition's owner accepts or deletes it. An accepted one stays, because a later owner may read
-- the event again, and applies only to its epoch.
create table ${schema}.event_discard (
    attachment integer not null references ${schema}.attachment (no) on update cascade on delete cascade, -- a rebuild changes the number
    epoch      text    not null,
    entity_no  bigint  not null,
    version    bigint  not null,
    partition  integer not null,
    accepted   boolean not null default false,
    primary key (attachment, epoch, entity_no, version)
);

-- Existing appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct a.privilege_type, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.parked_entity'::regclass and a.grantee <> c.relowner
    loop
        execute 'grant ' || v_grant.privilege_type || ' on ${schema}.event_discard to ' || v_grant.grantee;
    end loop;
end
$$;
