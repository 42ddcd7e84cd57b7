-- fanout: the change table of documents.
--
-- Triggers insert changed keys into document_change. The node that runs the child <name>.resolver deletes them in the transaction that
-- publishes their documents.

-- The keys that a transaction has changed. MUST have no unique index, foreign key or sequence: nothing may make a writer wait or fail,
-- not even rows that a restore loads beside new ones.
create table ${schema}.document_change (
    xid        bigint           not null default pg_catalog.txid_current(), -- of the top-level transaction
    written_at timestamptz      not null default pg_catalog.clock_timestamp(),
    definition text collate "C" not null,
    dependency text collate "C" not null,
    keys       text[]           not null
) with (autovacuum_vacuum_threshold = 10000, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_cost_delay = 0,
        autovacuum_vacuum_insert_threshold = -1, vacuum_truncate = off);
create index document_change_order on ${schema}.document_change (definition, xid, written_at);

-- Where a definition's unresolved changes can be, so that readers skip the dead rows that a held snapshot keeps. Each step replaces the
-- row, because a reader would have to skip the dead versions of an updated one. Without a valid row, readers scan all changes.
create table ${schema}.document_frontier (
    definition text collate "C" not null,
    step       bigint           not null,
    mark       bigint           not null, -- transactions from this id on can have changes
    open_xids  bigint[]         not null, -- and so can these lower ones
    last_xid   bigint           not null, -- the last change taken; a large transaction continues there
    last_at    timestamptz      not null,
    writer     xid              not null  -- differs from xmin after a logical restore, which invalidates the transaction ids
) with (autovacuum_vacuum_threshold = 10000, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_cost_delay = 0,
        autovacuum_vacuum_insert_threshold = -1, vacuum_truncate = off);
create index document_frontier_step on ${schema}.document_frontier (definition, step);

-- A publication FOR ALL TABLES refuses deletions from a table without a replica identity.
alter table ${schema}.document_change replica identity full;
alter table ${schema}.document_frontier replica identity full;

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

-- Returns the key of the advisory lock that makes writers skip NOTIFY. MUST stay one expression, so that the planner inlines it.
create function ${schema}.document_wake_key(p_definition text) returns bigint
language sql stable as $$
    select pg_catalog.hashtextextended(p_definition collate pg_catalog."C", (${schema}.wake_keys())[1])
$$;

-- Returns the ranges of document_change_order that can hold a definition's changes, in ascending order.
create function ${schema}.document_change_ranges(p_definition text) returns table (low bigint, low_at timestamptz, high bigint)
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
create function ${schema}.document_unresolved(p_definition text, p_limit integer, out changes bigint, out since timestamptz)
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
create function ${schema}.document_take_changes(p_definition text, p_page integer)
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
create view ${schema}.document_change_definitions as
with recursive found (definition) as (
    select min(c.definition) from ${schema}.document_change c
    union all
    select (select min(c.definition) from ${schema}.document_change c where c.definition > f.definition)
      from found f where f.definition is not null)
select f.definition collate pg_catalog."default" as definition from found f where f.definition is not null;

-- Changes that no resolver's lag shows. The first minute is left to an application that is starting.
create view ${schema}.document_orphans as
select d.definition, 'document_orphaned' as kind, 'WARNING' as severity,
       format('Triggers record changes for documents %1$s, but child %1$s.resolver is not attached.', d.definition) as cause,
       format('Start an application that declares the documents. If they were removed, drop their trigger functions with CASCADE, and run:'
              ' delete from ${schema}.document_change where definition = %L', d.definition) as remedy
  from ${schema}.document_change_definitions d
 where not exists (select from ${schema}.attachment a where a.child = d.definition || '.resolver' and a.detached_at is null)
   and (${schema}.document_unresolved(d.definition, 1)).since < pg_catalog.clock_timestamp() - interval '1 minute';

-- Bounds the table while nothing resolves. Where a definition has over 100,000 changes and they have waited five minutes, or any have
-- waited a day, it replaces the oldest batch with one change that requests a complete refresh. Returns whether to call it again.
create function ${schema}.document_collapse_changes() returns boolean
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

-- Returns the last eight characters of the names that a definition's dependencies have if their keys are ids. A name ends in a hash of
-- table, key columns and lookup, so this hashes each list of up to four of a trigger's key columns without a lookup. A name that it
-- misses costs a complete refresh.
create function ${schema}.document_direct_dependencies(p_definition text) returns text[]
language sql stable set jit = off as $$
    with recursive key_column (relation, name) as (
        select '"' || replace(s.schema_name, '"', '""') || '"."' || replace(s.table_name, '"', '""') || '"', a.attname::text
          from ${schema}.document_source s
          join pg_catalog.pg_namespace n on n.nspname = s.schema_name
          join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relname = s.table_name
          join pg_catalog.pg_proc f on f.pronamespace = n.oid and f.proname = s.function_name
          join pg_catalog.pg_attribute a on a.attrelid = c.oid
         where s.definition = p_definition and strpos(f.prosrc, '."' || replace(a.attname, '"', '""') || '"::text') > 0
    ), candidate (relation, names) as (
        select k.relation, array[k.name] from key_column k
        union all
        select c.relation, c.names || k.name
          from candidate c join key_column k on k.relation = c.relation and k.name <> all (c.names)
         where cardinality(c.names) < 4)
    select array(select left(encode(sha256(convert_to(c.relation || array_to_string(c.names, ', ') || 'null', 'UTF8')), 'hex'), 8)
                   from candidate c)
$$;

-- Turns changes into refreshes while the resolver runs on a node from before V28, which does not read document_change. Such a node
-- deletes from document_missed every five seconds and at each barrier, under the definition's lock. Events would not do: they would
-- follow the barrier, whereas awaitApplied waits for the refreshes that exist when the barrier has passed.
create function ${schema}.document_hand_over() returns trigger
language plpgsql volatile as $$
declare
    v_definition text;
    v_direct     text[];
    v_more       boolean;
begin
    for v_definition in
        select d.name from ${schema}.document_definition d
         where exists (select from ${schema}.lease l join ${schema}.node n on n.id = l.node
                        where l.resource ^@ ('child/' || d.name || '.resolver/') and n.schema_version < 28)
           for update of d skip locked
    loop
        continue when (${schema}.document_unresolved(v_definition, 1)).changes = 0;
        v_direct := ${schema}.document_direct_dependencies(v_definition);
        loop
            with taken as (
                select t.*, t.dependency not in ('all', 'unreadable') as has_keys
                  from ${schema}.document_take_changes(v_definition, 2147483647) t
            ), stored as (
                insert into ${schema}.document_job (definition, reason, keys, lookup, confirmed, requested_at)
                select v_definition, case t.dependency when 'unreadable' then 'missed' else 'change' end,
                       case when t.has_keys then pg_catalog.array_remove(pg_catalog.array_agg(distinct u.key), null) end,
                       case when t.has_keys and pg_catalog.right(t.dependency, 8) <> all (v_direct) then t.dependency end,
                       t.dependency <> 'unreadable', least(min(t.written_at), pg_catalog.clock_timestamp())
                  from taken t
                  left join lateral pg_catalog.unnest(t.keys) u (key) on true
                 group by t.dependency, t.has_keys)
            select bool_or(t.more) into v_more from taken t;
            exit when v_more is not true;
        end loop;
    end loop;
    return null;
end
$$;

create trigger document_hand_over after delete on ${schema}.document_missed
    for each statement execute function ${schema}.document_hand_over();

grant execute on function ${schema}.document_wake_key, ${schema}.document_change_ranges, ${schema}.document_unresolved,
    ${schema}.document_take_changes, ${schema}.document_collapse_changes, ${schema}.document_direct_dependencies,
    ${schema}.document_hand_over to public;

-- The view of V9, with unresolved: the changes that wait for a resolver of documents, counted up to 10,000. They belong to its last
-- partition, and count towards the age.
create or replace view ${schema}.progress as
select a.no as attachment, a.child, s.no as stream, s.name as stream_name, p.partition, a.delay, a.attached_at, a.needs_rebuild,
       c.step, c.position, c.anchor, c.applied, c.gated, c.skipped, c.filtered, c.parked, c.discarded, c.lost,
       greatest(h.head, c.position) as head,
       case when a.delay = '0' then greatest(h.head, c.position) else (
           with recursive search (low, high) as (
               select c.position, greatest(h.head, c.position)
               union all
               select case when m.due then m.middle + 1 else k.low end, case when m.due then k.high else m.middle end
                 from search k
                cross join lateral (
                   select (k.low + k.high) / 2 as middle,
                          coalesce((select l.committed_at <= (select pg_catalog.clock_timestamp()) - a.delay from ${schema}.log l
                                     where l.stream = s.no and l.partition = p.partition and l.position = (k.low + k.high) / 2),
                                   true) as due) m
                where k.low < k.high
           )
           select max(k.low) from search k)
       end as due,
       greatest((select (select pg_catalog.clock_timestamp()) - l.committed_at - a.delay from ${schema}.log l
                  where l.stream = s.no and l.partition = p.partition and l.position >= c.position
                  order by l.position limit 1), (select pg_catalog.clock_timestamp()) - f.began_at,
                (select pg_catalog.clock_timestamp()) - u.since, '0') as age,
       case when c.position > c.anchor then
           greatest(c.advanced_at - a.delay - (select l.committed_at from ${schema}.log l
                                                where l.stream = s.no and l.partition = p.partition and l.position = c.position - 1), '0')
       end as apply,
       (select count(*) from (select from ${schema}.parked_event k
                               where k.attachment = a.no and k.partition = p.partition and k.position >= 4611686018427387904
                               order by k.position limit 10000) k) as parked_of_history,
       coalesce(f.unfilled, 0) as unfilled, coalesce(f.examined, 0) as examined, coalesce(u.changes, 0) as unresolved
  from ${schema}.elements(array(select t from ${schema}.attachment t where t.detached_at is null)) a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
 cross join lateral (select * from ${schema}.cursor k
                      where k.attachment = a.no and k.partition = p.partition
                      order by k.step desc limit 1) c
 cross join lateral (select coalesce((select l.position + 1 from ${schema}.log l
                                       where l.stream = s.no and l.partition = p.partition
                                       order by l.position desc limit 1), 0) as head) h
  left join lateral (select * from ${schema}.document_unresolved(pg_catalog.left(a.child, -9), 10000)
                      where p.partition = s.partitions - 1 and a.child like '%.resolver'
                        and s.name = pg_catalog.left(a.child, -9) || '.changes' offset 0) u on true
  left join ${schema}.filling f on f.attachment = a.no and f.partition = p.partition;

-- The view of V25. A resolver of documents is also behind by its unresolved changes.
create or replace view ${schema}.lag as
select r.resource, r.behind, r.late, r.silence, r.parked, r.lost, n.name as owner, f.failed_at, f.cause as last_error,
       r.unfilled, r.needs_rebuild, t.rate as rate_limit, coalesce(t.throttled and r.behind > 0, false) as throttled
  from (select 'lane/' || b.lane as resource, b.waiting as behind, coalesce(b.age, '0') as late, b.silence,
               null::bigint as parked, null::bigint as lost, null::integer as attachment, null::integer as partition,
               null::bigint as unfilled, null::boolean as needs_rebuild, null::text as child
          from ${schema}.backlog b
        union all
        select 'child/' || p.child || '/' || p.partition, p.due - p.position + p.unfilled + p.unresolved, coalesce(p.age, '0'), null,
               case when (select s.sealed_sets = '{}' from ${schema}.stream s where s.no = p.stream) then p.parked + p.parked_of_history
                    else (select count(*) from (select from ${schema}.parked_event k
                                                 where k.attachment = p.attachment and k.partition = p.partition
                                                   and k.entity_no between (select 0) and (select 9223372036854775807)
                                                 order by k.entity_no, k.version limit (select 10000)) k)
               end,
               p.lost, p.attachment, p.partition, p.unfilled, p.needs_rebuild, p.child
          from ${schema}.progress p) r
  left join ${schema}.lease l on l.resource = r.resource
  left join ${schema}.node n on n.id = l.node
  left join ${schema}.failure f on f.attachment = r.attachment and f.partition = r.partition
  left join lateral (select k.rate, k.throttled from ${schema}.rate_limits k
                      where k.child = pg_catalog.split_part(r.child, '@', 1)
                        and (k.scope = 'CHILD' or k.scope = 'REBUILD' and (r.unfilled > 0 or k.child <> r.child))
                      order by k.scope desc limit 1) t on true;

-- Existing readers, appenders and runners get what script/grants.sql gives them.
do $$
declare
    v_grant record;
begin
    for v_grant in
        select distinct g.privileges, case a.grantee when 0 then 'public' else a.grantee::regrole::text end as grantee
          from (values ('${schema}.lag'::regclass, 'SELECT', 'select on ${schema}.document_orphans'),
                       ('${schema}.outbox'::regclass, 'INSERT', 'insert on ${schema}.document_change'),
                       ('${schema}.lease'::regclass, 'INSERT',
                        'select on ${schema}.document_change_definitions, ${schema}.document_orphans'),
                       ('${schema}.lease'::regclass, 'INSERT',
                        'select, insert, delete on ${schema}.document_change, ${schema}.document_frontier')) g (relation, held, privileges)
          join pg_catalog.pg_class c on c.oid = g.relation
         cross join lateral pg_catalog.aclexplode(c.relacl) a
         where a.grantee <> c.relowner and a.privilege_type = g.held
    loop
        execute 'grant ' || v_grant.privileges || ' to ' || v_grant.grantee;
    end loop;
end
$$;
