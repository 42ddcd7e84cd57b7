-- History policies per stream (docs/history.md).
--
-- Nodes of the previous release keep working. They prune nothing by policy, and the table pruned makes them refuse a rebuild.

-- 'all', 'latest' or a window such as '7d' (HistoryPolicy.toString); null if none was ever set.
alter table ${schema}.stream add column history text;

-- The lowest event of each route among 1,024 consecutive positions of a partition. Pruning reads it instead of the log, which has no
-- index on event_seq. Filled only while a stream has a policy.
create table ${schema}.log_chunk (
    stream    integer   not null,
    partition integer   not null,
    chunk     bigint    not null, -- position / 1024
    first_seq bigint    not null,
    route     integer[] not null, -- event.streams
    primary key (stream, partition, chunk, first_seq)
);

-- The entity types whose events a history window has removed from a stream, with their gates and queue receipts. It replaces that
-- evidence for erasure. Not stored per entity, so that an expired entity leaves only its own row.
create table ${schema}.expired_type (
    entity_type text    not null,
    stream      integer not null,
    last_entity bigint  not null, -- the highest entity number concerned
    primary key (entity_type, stream)
);

-- The table is empty in an upgrade from any release.
create index queue_receipt_entity on ${schema}.queue_receipt (entity_no);

-- Returns the streams from which a window may have removed events of an entity.
create function ${schema}.expired_streams(p_entity_no bigint, p_type text) returns integer[]
language plpgsql stable as $$
declare
    v_streams integer[] := array(select x.stream from ${schema}.expired_type x
                                  where x.entity_type = p_type and x.last_entity >= p_entity_no);
begin
    if v_streams = '{}' then
        return v_streams;
    end if;
    if (select count(*) from ${schema}.event v where v.entity_no = p_entity_no)
       < (select e.version from ${schema}.entity e where e.no = p_entity_no) then
        return v_streams;
    end if;
    return '{}';
end
$$;

-- As in V13, and with the streams of expired events.
create or replace function ${schema}.reached_streams(p_entity_no bigint, p_type text) returns integer[]
language plpgsql stable as $$
begin
    return array(
        select pg_catalog.unnest(v.streams) from ${schema}.event v where v.entity_no = p_entity_no
        union
        select pg_catalog.unnest(${schema}.expired_streams(p_entity_no, p_type))
        union
        select s.no
          from ${schema}.pruned p
          join ${schema}.stream s on s.no = p.stream
         where not exists (select from ${schema}.event v where v.entity_no = p_entity_no and v.version = 1)
           and (p_type = any (s.entity_types)
                or exists (select from ${schema}.attachment a
                            cross join lateral (select from ${schema}.gate g
                                                 where g.attachment = a.no and g.entity_no = p_entity_no limit 1) g
                            where a.stream = s.no)));
end
$$;

-- As in V18, but keeps no receipt for an entity without events. Nothing would remove it.
create or replace function ${schema}.keep_receipts() returns trigger
language plpgsql volatile set jit = off as $$
begin
    if not exists (select from removed) then
        return null;
    end if;
    -- Either the insert sees that the events are gone, or pruning sees the receipts (begin-pruning.sql).
    perform pg_catalog.pg_advisory_xact_lock_shared('${schema}.queue_receipt'::pg_catalog.regclass::oid::integer, 1);
    insert into ${schema}.queue_receipt (instance, entity_no, tenant)
    select distinct d.instance, d.entity_no, d.tenant
      from removed d
     cross join lateral (select i.removed_at from ${schema}.queue_instance i where i.no = d.instance limit 1) i
     where i.removed_at is null and exists (select from ${schema}.event v where v.entity_no = d.entity_no offset 0)
    on conflict do nothing;
    return null;
end
$$;

grant execute on function ${schema}.expired_streams to public;

-- Grants the new tables to the roles that prune the history or erase.
do $$
declare
    v_role text;
begin
    for v_role in
        select distinct case a.grantee when 0 then 'public' else a.grantee::regrole::text end
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner
           and (c.oid, a.privilege_type) in (('${schema}.event'::regclass, 'DELETE'), ('${schema}.erasure'::regclass, 'INSERT'))
    loop
        execute 'grant select, insert, delete on ${schema}.log_chunk to ' || v_role;
        execute 'grant select, insert, update on ${schema}.expired_type to ' || v_role;
    end loop;
end
$$;
