-- fanout: the required version, which is the oldest schema version that a release must know to start (docs/upgrading.md).
--
-- It is the highest version in the history. The rows of later migrations have none, so earlier releases do not read them.

-- The last migration that the node's release knows. Releases up to version 15 do not set it.
alter table ${schema}.node add column schema_version integer not null default 15;

-- Raises the required version, before the first use of a feature that earlier releases cannot handle. Returns true if it is at
-- least p_version afterwards. Returns false and changes nothing while a node of an earlier release is registered.
create function ${schema}.require_version(p_version integer, p_feature text) returns boolean
language plpgsql volatile security definer set search_path = pg_catalog, pg_temp as $$
begin
    if exists (select from ${schema}.flyway_schema_history h where h.version::integer >= p_version) then
        return true;
    end if;
    if not exists (select from ${schema}.flyway_schema_history h where starts_with(h.script, 'V' || p_version || '__')) then
        raise invalid_parameter_value using message = format('the schema has no migration %s: migrate it first', p_version);
    end if;
    -- MUST precede the query: either this transaction sees an older node, or refuse_node_below_required sees the new version.
    perform pg_advisory_xact_lock('${schema}.node'::regclass::oid::integer, 2);
    if exists (select from ${schema}.node n where n.schema_version < p_version) then
        return false;
    end if;
    update ${schema}.flyway_schema_history h
       set version = substring(h.script, '^V([0-9]+)__')
     where h.version is null and substring(h.script, '^V([0-9]+)__')::integer <= p_version;
    insert into ${schema}.problem (kind, subject, severity, cause, remedy, expires_at)
    values ('rollback_limited', p_version::text, 'WARNING',
            format('Releases of fanout that do not know schema version %s can no longer start, because of the first use of %s.',
                   p_version, p_feature),
            'Do not roll back to such a release, and upgrade any that still appends.', clock_timestamp() + interval '1 day')
    on conflict do nothing;
    return true;
end
$$;

-- A node that was suspended and evicted joins again without reading the history.
create function ${schema}.refuse_node_below_required() returns trigger
language plpgsql volatile as $$
declare
    v_required integer;
begin
    perform pg_catalog.pg_advisory_xact_lock_shared(tg_relid::integer, 2);
    select max(h.version::integer) into v_required from ${schema}.flyway_schema_history h;
    if new.schema_version < v_required then
        raise object_not_in_prerequisite_state using message = pg_catalog.format(
            'node %s cannot join: the schema requires version %s, which its release does not know; upgrade fanout in that process',
            new.name, v_required);
    end if;
    return new;
end
$$;

create trigger refuse_node_below_required before insert on ${schema}.node
   for each row execute function ${schema}.refuse_node_below_required();

grant execute on function ${schema}.refuse_node_below_required to public;

-- require_version runs with the owner's privileges, so only roles that can append may call it.
revoke execute on function ${schema}.require_version from public;

do $$
declare
    v_role text;
begin
    for v_role in
        select distinct case a.grantee when 0 then 'public' else a.grantee::regrole::text end
          from pg_catalog.pg_class c
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where c.oid = '${schema}.outbox'::regclass and a.grantee <> c.relowner and a.privilege_type = 'INSERT'
    loop
        execute 'grant execute on function ${schema}.require_version to ' || v_role;
    end loop;
end
$$;
