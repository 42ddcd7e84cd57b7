-- fanout: stores the progress of pruning by policy. Nodes of earlier releases ignore it, and only delete events, which keeps it valid.

-- The end of the part of the history to which no open transaction can add an event. Stored scans never pass it.
create table ${schema}.history_horizon (
    incarnation integer not null primary key,
    seq         bigint  not null,
    next_seq    bigint  not null, -- becomes seq once all transactions below next_xid have ended
    next_xid    bigint  not null
);

-- How far each route has been pruned. Up to that seq, its events are gone, in kept_event, or the newest in a stream of latest.
-- The empty route stands for the scan that finds the routes.
create table ${schema}.history_scan (
    route  integer[] not null primary key, -- event.streams
    latest integer[] not null default '{}',
    seq    bigint    not null
);

-- Events that a scan has passed although their policy does not keep them, such as parked ones.
create table ${schema}.kept_event (
    seq      bigint      not null primary key,
    since    timestamptz not null,
    retry_at timestamptz not null,
    route    integer[]   not null
);
create index kept_event_retry on ${schema}.kept_event (route, retry_at);

-- Entities with a generated id whose event was pruned, until they can be deleted.
create table ${schema}.expired_entity (
    no bigint not null primary key
);

-- Deleting an entity checks these foreign keys. The predicate is always true, and keeps the indexes out of the plans of statements
-- that name no tenant. Indexing a table above 32 MiB would delay writers, so the status asks for that index once pruning needs it.
do $$
begin
    if pg_catalog.pg_relation_size('${schema}.queue_item') <= 32 * 1024 * 1024 then
        create index if not exists queue_item_reference on ${schema}.queue_item (entity_no) where tenant is not null;
    end if;
    if pg_catalog.pg_relation_size('${schema}.queue_held') <= 32 * 1024 * 1024 then
        create index if not exists queue_held_reference on ${schema}.queue_held (entity_no) where tenant is not null;
    end if;
    if pg_catalog.pg_relation_size('${schema}.queue_delivered') <= 32 * 1024 * 1024 then
        create index if not exists queue_delivered_reference on ${schema}.queue_delivered (entity_no) where tenant is not null;
    end if;
    if pg_catalog.pg_relation_size('${schema}.queue_block') <= 32 * 1024 * 1024 then
        create index if not exists queue_block_reference on ${schema}.queue_block (entity_no) where tenant is not null;
    end if;
    if pg_catalog.pg_relation_size('${schema}.tenant_log') <= 32 * 1024 * 1024 then
        create index if not exists tenant_log_reference on ${schema}.tenant_log (entity_no) where tenant is not null;
    end if;
end
$$;

-- Existing appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct a.privilege_type, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.pruned'::regclass and a.grantee <> c.relowner
    loop
        execute 'grant ' || v_grant.privilege_type || ' on ${schema}.history_horizon, ${schema}.history_scan, ${schema}.kept_event,'
            || ' ${schema}.expired_entity to ' || v_grant.grantee;
    end loop;
end
$$;
