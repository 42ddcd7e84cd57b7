-- The changes of documents.
--
-- Triggers insert changed keys into document_change. The node that runs the child <name>.resolver deletes them in the transaction that
-- publishes their documents.

-- Returns the key of the advisory lock that makes writers skip NOTIFY. MUST stay one expression, so that the planner inlines it.
create or replace function ${schema}.document_wake_key(p_definition text) returns bigint
language sql stable as $$
    select pg_catalog.hashtextextended(p_definition collate pg_catalog."C", (${schema}.wake_keys())[1])
$$;

-- Records that rows with these keys have changed, up to 1,000 keys per row. A trigger passes at most 500,001 keys; that many stand for
-- the whole table. Reads no table, so it adds no dependency between serializable transactions.
create or replace function ${schema}.document_changed(p_definition text, p_dependency text, p_keys text[]) returns boolean
language plpgsql volatile as $$
begin
    if not pg_catalog.has_table_privilege('${schema}.document_change'::pg_catalog.regclass, 'insert')
       or pg_catalog.row_security_active('${schema}.document_change'::pg_catalog.regclass) then
        return false; -- The write must not fail. document_trigger_fault reports the missing privilege.
    elsif pg_catalog.cardinality(p_keys) <= 1000 then
        insert into ${schema}.document_change (definition, dependency, keys) values (p_definition, p_dependency, p_keys);
    elsif pg_catalog.cardinality(p_keys) > 500000 then
        insert into ${schema}.document_change (definition, dependency, keys) values (p_definition, 'all', '{}');
    else
        insert into ${schema}.document_change (definition, dependency, keys)
        select p_definition, p_dependency, pg_catalog.array_agg(k.key)
          from pg_catalog.unnest(p_keys) with ordinality k (key, n)
         group by (k.n - 1) / 1000;
    end if;
    -- PREPARE TRANSACTION refuses a transaction that has notified. A busy resolver holds the lock and polls, as in wake().
    -- The channel MUST equal ChannelNames.changed.
    return case
        when pg_catalog.current_setting('max_prepared_transactions') <> '0' then true
        when not pg_catalog.pg_try_advisory_lock_shared(${schema}.document_wake_key(p_definition)) then true
        when pg_catalog.pg_advisory_unlock_shared(${schema}.document_wake_key(p_definition)) then
            pg_catalog.pg_notify('fanout_changed_' || pg_catalog.lpad(pg_catalog.to_hex((${schema}.wake_keys())[1]), 16, '0'),
                                 p_definition) is not null
    end;
end
$$;

-- Returns whether a trigger function with this owner can record changes. MUST match the checks in it and in document_changed.
create or replace function ${schema}.document_can_record(p_role oid) returns boolean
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

-- Returns the ranges of document_change_order that can hold a definition's changes, in ascending order.
create or replace function ${schema}.document_change_ranges(p_definition text) returns table (low bigint, low_at timestamptz, high bigint)
language plpgsql stable rows 1 as $$
declare
    v_frontier record;
begin
    select f.*, f.xmin = f.writer as valid into v_frontier
      from ${schema}.document_frontier f where f.definition = p_definition order by f.step desc limit 1;
    foreach low in array case when v_frontier.valid then v_frontier.open_xids || v_frontier.mark else '{0}' end loop
        low_at := case when low = v_frontier.last_xid then v_frontier.last_at else '-infinity' end;
        high := case when v_frontier.valid and low < v_frontier.mark then low else 9223372036854775807 end;
        return next;
    end loop;
end
$$;

-- Counts a definition's unresolved changes up to a limit, and returns when the oldest of those was written. SECURITY DEFINER because
-- the readers of the view lag may not read the keys.
create or replace function ${schema}.document_unresolved(p_definition text, p_limit integer, out changes bigint, out since timestamptz)
language plpgsql stable security definer
set search_path = pg_catalog, pg_temp set enable_seqscan = off set enable_bitmapscan = off set jit = off
set plan_cache_mode = force_generic_plan as $$
begin
    select count(*), min(u.written_at) into changes, since
      from (select c.written_at
              from ${schema}.document_change_ranges(p_definition) r
             cross join lateral (select k.written_at from ${schema}.document_change k
                                  where k.definition = p_definition and (k.xid, k.written_at) >= (r.low, r.low_at) and k.xid <= r.high
                                  order by k.xid, k.written_at limit p_limit) c
             limit p_limit) u;
end
$$;

-- Deletes a batch of changes and returns them, one row per transaction and dependency. The column more says that the batch was full.
--
-- A batch has at most 10,000 changes and about 50,000 keys. It also ends between two transactions once it has p_page keys, of which
-- each transaction contributes at most 100: the caller defers larger ones.
--
-- No late commit is missed. The snapshot is read before the scan, so the scan sees every transaction that had ended by then. The new
-- frontier keeps all others, and those that a full batch did not reach. MUST run in READ COMMITTED.
create or replace function ${schema}.document_take_changes(p_definition text, p_page integer)
returns table (dependency text, keys text[], written_at timestamptz, more boolean)
language plpgsql volatile set lock_timeout = 0
set enable_seqscan = off set enable_bitmapscan = off set jit = off set plan_cache_mode = force_generic_plan as $$
declare
    v_snapshot pg_catalog.txid_snapshot;
    v_range    record;
    v_change   record;
    v_rows     tid[] := '{}';
    v_keys     integer := 0;
    v_paged    integer := 0;
    v_xid_keys integer := 0;
    v_last_xid bigint;
    v_last_at  timestamptz;
    v_full     boolean := false;
    v_mark     bigint;
    v_open     bigint[] := '{}';
begin
    -- The caller locks this row to publish. Locking it first keeps two callers from deadlocking over the changes. With a
    -- lock timeout, the caller would lose its place and could starve behind the pages of a refresh.
    perform from ${schema}.document_definition d where d.name = p_definition for update;
    v_snapshot := pg_catalog.txid_current_snapshot();
    v_mark := pg_catalog.txid_snapshot_xmax(v_snapshot);
    for v_range in select * from ${schema}.document_change_ranges(p_definition) loop
        for v_change in
            select k.ctid, k.xid, k.written_at, pg_catalog.cardinality(k.keys) as size
              from ${schema}.document_change k
             where not v_full and k.definition = p_definition
               and (k.xid, k.written_at) >= (v_range.low, v_range.low_at) and k.xid <= v_range.high
             order by k.xid, k.written_at
        loop
            if v_change.xid <> v_last_xid then
                v_paged := v_paged + least(v_xid_keys, 100);
                v_xid_keys := 0;
            end if;
            v_full := v_paged >= p_page or v_keys >= 50000 or pg_catalog.cardinality(v_rows) >= 10000;
            exit when v_full;
            v_rows := pg_catalog.array_append(v_rows, v_change.ctid);
            v_keys := v_keys + v_change.size;
            v_xid_keys := v_xid_keys + v_change.size;
            v_last_xid := v_change.xid;
            v_last_at := v_change.written_at;
        end loop;
        if v_full and v_range.low = v_range.high then
            v_open := v_open || v_range.low;
        elsif v_full then
            v_mark := least(v_mark, greatest(v_range.low, v_last_xid));
        end if;
    end loop;
    if v_last_xid is null then
        return;
    end if;

    -- A snapshot does not list its own transaction, in which a loader may still change a watched table. A restored change can carry
    -- the id of a transaction that has yet to end, which must not be continued in the middle.
    with replaced as (
        delete from ${schema}.document_frontier f
         where f.ctid = (select n.ctid from ${schema}.document_frontier n where n.definition = p_definition order by n.step desc limit 1)
        returning f.step)
    insert into ${schema}.document_frontier (definition, step, mark, open_xids, last_xid, last_at, writer)
    values (p_definition, coalesce((select r.step + 1 from replaced r), 0), v_mark,
            array(select distinct o.xid
                    from (select pg_catalog.unnest(v_open || pg_catalog.txid_current())
                          union all
                          select pg_catalog.txid_snapshot_xip(v_snapshot)) o (xid)
                   where o.xid < v_mark order by 1),
            v_last_xid, case when pg_catalog.txid_visible_in_snapshot(v_last_xid, v_snapshot) and v_last_xid <> pg_catalog.txid_current()
                             then v_last_at else '-infinity' end,
            pg_catalog.pg_current_xact_id()::xid);

    return query
    with taken as (delete from ${schema}.document_change k where k.ctid = any (v_rows) returning k.*)
    select t.dependency, pg_catalog.array_remove(pg_catalog.array_agg(distinct u.key collate pg_catalog."C"), null),
           min(t.written_at), v_full
      from taken t
      left join lateral pg_catalog.unnest(t.keys) u (key) on true
     group by t.xid, t.dependency;
end
$$;

-- The definitions that have changes, found with one index probe each.
create or replace view ${schema}.document_change_definitions as
with recursive found (definition) as (
    select min(c.definition) from ${schema}.document_change c
    union all
    select (select min(c.definition) from ${schema}.document_change c where c.definition > f.definition)
      from found f where f.definition is not null)
select f.definition collate pg_catalog."default" as definition from found f where f.definition is not null;

-- Changes that no resolver's lag shows. The first minute is left to an application that is starting.
create or replace view ${schema}.document_orphans as
select d.definition, 'document_orphaned' as kind, 'WARNING' as severity,
       format('Triggers record changes for documents %1$s, but %1$s.resolver is not attached.', d.definition) as cause,
       format('Start an application that declares the documents. Only if they were removed, drop their trigger functions with CASCADE, and run:'
              ' delete from ${schema}.document_change where definition = %L', d.definition) as remedy
  from ${schema}.document_change_definitions d
 where not exists (select from ${schema}.attachment a where a.child = d.definition || '.resolver' and a.detached_at is null)
   and (${schema}.document_unresolved(d.definition, 1)).since < pg_catalog.clock_timestamp() - interval '1 minute';

-- Bounds the table while nothing resolves. Where a definition has over 100,000 changes and they have waited five minutes, or any have
-- waited a day, it replaces the oldest batch with one change that requests a complete refresh. Returns whether to call it again.
create or replace function ${schema}.document_collapse_changes() returns boolean
language plpgsql volatile set enable_seqscan = off set jit = off as $$
declare
    v_definition text;
    v_taken      record;
begin
    for v_definition in
        select d.definition
          from ${schema}.document_change_definitions d
         cross join lateral ${schema}.document_unresolved(d.definition, 100001) u
         where u.changes > 100000 and u.since < pg_catalog.clock_timestamp() - interval '5 minutes'
            or u.changes > 1 and u.since < pg_catalog.clock_timestamp() - interval '1 day'
    loop
        perform from ${schema}.document_definition d where d.name = v_definition for update skip locked;
        continue when not found and exists (select from ${schema}.document_definition d where d.name = v_definition);
        select min(t.written_at) as since, bool_or(t.more) as more into v_taken
          from ${schema}.document_take_changes(v_definition, 2147483647) t;
        insert into ${schema}.document_change (definition, dependency, keys, written_at)
        select v_definition, 'unreadable', '{}', v_taken.since where v_taken.since is not null;
        if v_taken.more then
            return true;
        end if;
    end loop;
    insert into ${schema}.problem (kind, subject, severity, cause, remedy, expires_at)
    select o.kind, o.definition, o.severity, o.cause, o.remedy, pg_catalog.clock_timestamp() + interval '3 minutes'
      from ${schema}.document_orphans o
    on conflict (kind, subject) do update set expires_at = excluded.expires_at;
    return false;
end
$$;
