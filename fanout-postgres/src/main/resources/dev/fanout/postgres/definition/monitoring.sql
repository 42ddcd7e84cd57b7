-- Monitoring: progress and lag, for anyone with psql and for the engine, which reads the same views.
--
-- A view reads with its owner's privileges, so a reader needs SELECT on the view and on no table. Each view takes one snapshot. Its cost
-- grows with the number of children and partitions, and with what is behind, but not with the history: LATERAL with ORDER BY or LIMIT
-- leaves the planner only an index probe per row, whatever the statistics say. Ages use the database's clock, which also wrote the times
-- that they are counted from.
--
-- PostgreSQL compiles a query whose estimated cost exceeds jit_above_cost (100,000 by default), which takes from 100 ms to seconds. A
-- view cannot carry settings, so these views keep their estimated cost low instead, in two ways:
--
-- 1. A loop over lanes, missing ranges, children, partitions or queue instances goes through elements() or span(), which are estimated at
-- one row. The estimate then covers one pass of the loop body, which consists of index probes.
-- 2. A range scan has two bounds whose values the planner cannot see, and such a LIMIT. (select 9223372036854775807) excludes no row, but
-- the planner assumes 0.5% of the rows for the range and 10% of those for the LIMIT.

-- The numbers from one up to another, which is not among them: partitions, and positions that are pending. The planner takes it for a few,
-- which it usually is; of generate_series it expects a thousand, and of a range of positions a third of the log: then it compiles each
-- query of a view for seconds. MUST stay STRICT, which keeps it from being put in the caller's place, estimate and all, and be called in a
-- SELECT list, where it is asked for one number after another.
create or replace function ${schema}.span(p_from bigint, p_to bigint) returns setof bigint
language sql immutable strict rows 1 as $$
    select pg_catalog.generate_series(p_from, p_to - 1)
$$;

-- Returns the elements of an array. STRICT prevents inlining, which would discard the row estimate.
create or replace function ${schema}.elements(p_array anyarray) returns setof anyelement
language sql immutable strict rows 1 as $$
    select pg_catalog.unnest(p_array)
$$;

-- The rows of the outbox that wait, by lane and id, as a relay would find them: above the mark and in the ranges missing below it, never
-- among the dead rows of what was published. The LIMIT limits nothing: being a number that the planner can't know, it makes it take the way
-- that gives the first rows soonest, which is the index, instead of sorting all that waits.
create or replace view ${schema}.unpublished as
select n.lane, o.id, o.event_seq, o.stream, o.partition, o.written_at, o.id > coalesce(f.mark, 0) as fresh
  from ${schema}.elements(array(select distinct s.lane from ${schema}.stream s)) n (lane)
  left join lateral (select k.mark, k.missing_from, k.missing_to from ${schema}.frontier k
                      where k.lane = n.lane order by k.no desc limit 1) f on true
 cross join lateral (
    select m.*
      from (select f.missing_from[i.nth] as low, f.missing_to[i.nth] as high
              from (select ${schema}.span(1, pg_catalog.cardinality(f.missing_from) + 1)::integer as nth) i) r
     cross join lateral (select * from ${schema}.outbox w where w.lane = n.lane and w.id between r.low and r.high
                          order by w.id limit (select 9223372036854775807)) m
    union all
    select m.*
      from (select * from ${schema}.outbox w where w.lane = n.lane and w.id > coalesce(f.mark, 0) and w.id <= (select 9223372036854775807)
             order by w.id limit (select 9223372036854775807)) m) o;

-- What waits in each lane, and whether somebody looks.
-- waiting: exact up to a thousand; above, by the ids, which count what was rolled back too
-- age:     since the oldest of them was written
-- silence: since a relay last looked; null where no node has one
-- asleep, relay: what the last event took that an append published: until a relay looked, and until it was published. Not told by a
--   stream that a child publishes to: those events are old when they come
create or replace view ${schema}.backlog as
select n.lane,
       case when w.counted <= 1000 then w.counted
            else greatest(w.counted, (select o.id from ${schema}.outbox o where o.lane = n.lane order by o.id desc limit 1) - w.first + 1)
       end as waiting,
       coalesce(greatest((select pg_catalog.clock_timestamp()) - w.since, '0'), '0') as age,
       (select greatest(pg_catalog.clock_timestamp() - max(k.looked_at[n.lane + 1]), '0') from ${schema}.node k
        having max(k.looked_at[n.lane + 1]) is not null) as silence,
       case when f.looked_at <= t.committed_at then greatest(f.looked_at - t.occurred_at, '0') end as asleep,
       case when f.looked_at <= t.committed_at then t.committed_at - greatest(f.looked_at, t.occurred_at) end as relay
  from ${schema}.elements(array(select distinct s.lane from ${schema}.stream s)) n (lane)
 cross join lateral (select count(*) as counted, min(u.written_at) as since, coalesce(min(u.id) filter (where u.fresh), min(u.id)) as first
                       from (select * from ${schema}.unpublished p where p.lane = n.lane limit 1001) u) w
  left join lateral (select k.looked_at from ${schema}.frontier k where k.lane = n.lane order by k.no desc limit 1) f on true
  left join lateral (
    select h.committed_at, (select e.occurred_at from ${schema}.event e where e.seq = h.event_seq) as occurred_at
      from ${schema}.stream s
     cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
     cross join lateral (select l.committed_at, l.event_seq from ${schema}.log l
                          where l.stream = s.no and l.partition = p.partition order by l.position desc limit 1) h
     where s.lane = n.lane
       and not exists (select from ${schema}.attachment a where a.target = s.no and a.detached_at is null)
     order by h.committed_at desc limit 1) t on true;

-- The partitions that a rebuild has yet to fill.
-- unfilled: how many events of the history are left. Only the engine knows which entities are a partition's, so those that are not through
--           share what is left of the total evenly; none has less than 1
-- MATERIALIZED, so that it is read once, and not for each partition of each child.
create or replace view ${schema}.filling as
with place as materialized (
    select r.attachment, r.began_at, p.partition, coalesce(h.examined, 0) as examined, coalesce(h.through, false) as through,
           r.events - coalesce(sum(h.examined) over (partition by r.no), 0)::bigint as remaining
      from ${schema}.rebuild r
      join ${schema}.attachment a on a.no = r.attachment
      join ${schema}.stream s on s.no = a.stream
     cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
      left join lateral (select l.examined, l.through from ${schema}.rebuild_place l
                          where l.rebuild = r.no and l.partition = p.partition order by l.step desc limit 1) h on true
     where r.state in ('EMPTYING', 'FILLING')
)
select k.attachment, k.partition, k.began_at, k.examined,
       greatest((k.remaining + row_number() over (w order by k.partition) - 1) / count(*) over w, 1) as unfilled
  from place k
 where not k.through
window w as (partition by k.attachment);

-- Where each child stands in each partition.
-- head:  the position behind the last published record
-- due:   the position of the first record that is not old enough for a child with a delay; head for all others. Times never fall within
--        a partition, so it is found by halving: twenty probes for a million pending. What retention has removed was due
-- age:   since the first record that is due and not examined could have been delivered, or since the rebuild began that fills it
-- apply: what the last examined record took from the moment it was due until it was acknowledged. Told wrong by a child that has only
--        had parked events delivered again since
-- parked_of_history: what a rebuild has set aside, which is not among the cursor's parked. Counted up to 10,000: it may be all of the history
-- unfilled, examined: as the view filling has them; 0 where nothing is being filled
-- unresolved: the changes that wait for a resolver of documents, counted up to 10,000. They belong to its last partition, and count
-- towards the age.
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

-- The lag of each lane and of each child's partition: how many events it is behind, and how late the oldest of them is. A child with a
-- delay is behind by what is due; one that is rebuilt also by what is left of its history, which is unfilled.
-- owner is the node that works on it; null: none.
-- Also shows the rate limit that applies to each partition. A resolver of documents is also behind by its unresolved changes.
-- In a repartitioned stream, parked counts the parked events themselves, up to 10,000 per partition: an event moves to another partition
-- at a barrier, but its count stays with the cursor that parked it. This file's header explains the bounds of the scan.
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

-- What became of everything that was published since a child was attached. It always adds up: published is the sum of all that stands
-- behind it, at any moment, and balanced says so. It is the account of the log: what a rebuild takes from the history is on neither side.
create or replace view ${schema}.audit as
select p.child, p.attached_at as since, sum(p.head - p.anchor)::bigint as published,
       sum(p.applied)::bigint as applied, sum(p.gated)::bigint as gated, sum(p.skipped)::bigint as skipped,
       sum(p.filtered)::bigint as filtered, sum(p.parked)::bigint as parked, sum(p.discarded)::bigint as discarded,
       sum(p.lost)::bigint as lost, sum(p.head - p.position)::bigint as pending,
       bool_and(p.head - p.anchor = p.applied + p.gated + p.skipped + p.filtered + p.parked + p.discarded + p.lost
                                    + p.head - p.position) as balanced
  from ${schema}.progress p
 group by p.attachment, p.child, p.attached_at;

-- The very events that a child lacks, and why: 'unpublished' (still in the outbox), 'pending', or 'parked'. What is not due yet is not
-- missing, and may be millions. Only what the child's own stream has brought it, or will: what is missing above is said of the child that
-- publishes there. What a rebuild has yet to bring may be all of the history: one row without an entity, 'rebuilding', stands for it.
-- So does one, 'needs rebuild', for what nothing is going to bring: records that were lost, the rest of a rebuild that was called off.
create or replace view ${schema}.divergence as
select b.child, n.tenant, n.type, n.id, e.version, b.why, b.since
  from (select p.child, p.attachment, r.event_seq, r.committed_at as since, 'pending' as why
          from ${schema}.progress p
         cross join lateral (select ${schema}.span(p.position, p.due) as position) o
         cross join lateral (select l.event_seq, l.committed_at from ${schema}.log l
                              where l.stream = p.stream and l.partition = p.partition and l.position = o.position limit 1) r
        union all
        select a.child, a.no, e.seq, k.committed_at, 'parked'
          from ${schema}.elements(array(select t from ${schema}.attachment t where t.detached_at is null)) a
         cross join lateral (select k.entity_no, k.version, k.committed_at from ${schema}.parked_event k
                              where k.attachment = a.no and k.entity_no between (select 0) and (select 9223372036854775807)
                              order by k.entity_no, k.version limit (select 9223372036854775807)) k
         cross join lateral (select v.seq from ${schema}.event v where v.entity_no = k.entity_no and v.version = k.version limit 1) e
        union all
        select a.child, a.no, u.event_seq, u.written_at, 'unpublished'
          from ${schema}.elements(array(select t from ${schema}.attachment t where t.detached_at is null)) a
          join ${schema}.unpublished u on u.stream = a.stream) b
 cross join lateral (select v.entity_no, v.version from ${schema}.event v where v.seq = b.event_seq limit 1) e
 cross join lateral (select t.tenant, t.type, t.id from ${schema}.entity t where t.no = e.entity_no limit 1) n
 where coalesce((select g.version from ${schema}.gate g
                  where g.attachment = b.attachment and g.entity_no = e.entity_no
                  order by g.version desc limit 1), 0) < e.version
   -- an event can be parked ahead of the cursor, and must not be listed twice
   and (b.why = 'parked' or (select true from ${schema}.parked_event k
                              where k.attachment = b.attachment and k.entity_no = e.entity_no and k.version = e.version limit 1) is null)
union all
select a.child, null, null, null, null, 'rebuilding', f.began_at
  from (select distinct k.attachment, k.began_at from ${schema}.filling k) f
  join ${schema}.attachment a on a.no = f.attachment
union all
select a.child, null, null, null, null, 'needs rebuild', null
  from ${schema}.elements(array(select t from ${schema}.attachment t where t.detached_at is null)) a
 where (a.needs_rebuild
        or exists (select from ${schema}.stream s
                    cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
                    where s.no = a.stream
                      and (select k.position from ${schema}.cursor k
                            where k.attachment = a.no and k.partition = p.partition order by k.step desc limit 1)
                        < (select l.position from ${schema}.log l
                            where l.stream = s.no and l.partition = p.partition order by l.position limit 1)))
   and a.no not in (select r.attachment from ${schema}.rebuild r where r.state in ('EMPTYING', 'FILLING'));

-- Which tenants have work waiting, for a scheduler that starts what does the work only when there is some: a row for each tenant, child
-- and kind of work.
-- Costs what waits, record by record, and next to nothing where nothing does. What a cursor has settled ahead of its place still counts;
-- what a filter will keep out does, too, until it is looked at.
create or replace view ${schema}.tenant_work (tenant, child, work, waiting, since) as
select t.tenant, w.child, 'event', pg_catalog.count(*), pg_catalog.min(w.committed_at)
  from (select a.child, l.event_seq, l.committed_at
          from ${schema}.elements(array(select t from ${schema}.attachment t where t.detached_at is null and not t.paused)) a
          join ${schema}.stream s on s.no = a.stream
         cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
          left join lateral (select c.position from ${schema}.cursor c
                              where c.attachment = a.no and c.partition = p.partition
                              order by c.step desc limit 1) h on true
         cross join lateral (select g.event_seq, g.committed_at from ${schema}.log g
                              where g.stream = a.stream and g.partition = p.partition
                                and g.position between coalesce(h.position, 0) and (select 9223372036854775807)
                                and (a.delay = '0' or g.committed_at <= pg_catalog.statement_timestamp() - a.delay)
                              order by g.position limit (select 9223372036854775807)) l
        union all
        select a.child, u.event_seq, u.written_at
          from ${schema}.elements(array(select t from ${schema}.attachment t where t.detached_at is null and not t.paused)) a
          join ${schema}.unpublished u on u.stream = a.stream) w
 cross join lateral (select v.entity_no from ${schema}.event v where v.seq = w.event_seq limit 1) e
 cross join lateral (select n.tenant from ${schema}.entity n where n.no = e.entity_no limit 1) t
 group by t.tenant, w.child
union all
select i.tenant, q.name, 'item', pg_catalog.count(*), pg_catalog.min(w.enqueued_at)
  from ${schema}.elements(array(select k.no from ${schema}.queue_instance k where k.removed_at is null)) n (no)
 cross join lateral (select k.no, k.tenant, k.queue from ${schema}.queue_instance k where k.no = n.no limit 1) i
  join ${schema}.queue q on q.no = i.queue
 cross join lateral (
       (select l.enqueued_at from ${schema}.queue_item l
         where l.instance = i.no
           and l.no between coalesce((select f.floor from ${schema}.queue_flight f where f.instance = i.no order by f.step desc limit 1), 0)
                        and (select 9223372036854775807)
         order by l.no limit (select 9223372036854775807))
       union all
       (select h.enqueued_at from ${schema}.queue_held h
         where h.instance = i.no and h.state <> 'DEAD' and h.no between (select 0) and (select 9223372036854775807)
         order by h.no limit (select 9223372036854775807))) w
 group by i.tenant, q.name;

-- Returns the rows of the view blockers that describe transactions.
--
-- Azure refuses a major upgrade while a view depends on pg_stat_activity. The body MUST stay a string, for which PostgreSQL records no
-- dependencies. It runs with the caller's rights, which decide what it shows of other roles' sessions. It calls the functions behind
-- the system views, so that a reader of blockers needs no grant on those views.
create or replace function ${schema}.blocking_transactions()
returns table (kind text, what text, pid integer, held_by text, since timestamptz)
language sql volatile rows 2 as $$
    (select 'transaction', 'transaction ' || a.backend_xid, a.pid, coalesce(a.application_name, ''), a.xact_start
       from pg_catalog.pg_stat_get_activity(null) a
      where a.backend_xid is not null and a.pid <> pg_catalog.pg_backend_pid()
      order by pg_catalog.age(a.backend_xid) desc limit 1)
    union all
    (select 'snapshot', 'snapshot ' || a.backend_xmin, a.pid, coalesce(a.application_name, ''), a.xact_start
       from pg_catalog.pg_stat_get_activity(null) a
      where a.backend_xmin is not null and a.pid <> pg_catalog.pg_backend_pid()
      order by pg_catalog.age(a.backend_xmin) desc limit 1)
    union all
    select 'prepared', x.gid, null, pg_catalog.pg_get_userbyid(x.ownerid)::text, x.prepared
      from pg_catalog.pg_prepared_xact() x
$$;

-- Returns this database's exclusive advisory locks, each with its 64-bit key in hexadecimal. The rules of blocking_transactions apply.
create or replace function ${schema}.advisory_locks() returns table (key text, pid integer, backend_start timestamptz)
language sql volatile rows 10 as $$
    select pg_catalog.lpad(pg_catalog.to_hex((k.classid::bigint << 32) | k.objid::bigint), 16, '0'), k.pid, a.backend_start
      from pg_catalog.pg_lock_status() k
      left join pg_catalog.pg_stat_get_activity(null) a on a.pid = k.pid
     where k.locktype = 'advisory' and k.objsubid = 1 and k.mode = 'ExclusiveLock' and k.granted
       and k.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
$$;

-- Who holds what. The first three kinds may be anybody in the whole cluster.
-- transaction: the oldest that writes. A relay on its way to sleep waits for it, and polls meanwhile
-- snapshot:    the oldest. Rows that died since can't be removed: ledgers and outbox grow
-- prepared:    a prepared transaction, which is both, and which no restart ends
-- lease:       which node works on what
-- wake lock:   whose relay is awake; of a session that is no living node's, until the relay has ended it
-- pid, held_by and since of other people's sessions are seen by members of pg_read_all_stats; others see the pid.
-- Depends on no system view. The collation of held_by MUST NOT change, because CREATE OR REPLACE VIEW refuses that.
create or replace view ${schema}.blockers as
select t.kind, t.what, t.pid, t.held_by collate pg_catalog."C" as held_by, t.since
  from ${schema}.blocking_transactions() t
union all
select 'lease', l.resource, n.listener_pid, coalesce(n.name, 'node ' || l.node || ', which is gone'), n.joined_at
  from ${schema}.lease l
  left join ${schema}.node n on n.id = l.node
 where l.node is not null
union all
-- The lock's key is the first eight bytes of a hash of database, schema and lane.
select 'wake lock', 'lane/' || w.lane, k.pid, coalesce(n.name, 'a session of no node'), k.backend_start
  from (select s.lane, pg_catalog.encode(pg_catalog.substr(pg_catalog.sha256(
                           pg_catalog.convert_to(pg_catalog.current_database(), 'UTF8') || '\x00'::bytea
                           || pg_catalog.convert_to(c.nspname, 'UTF8') || '\x00'::bytea
                           || pg_catalog.convert_to('lane/' || s.lane, 'UTF8')), 1, 8), 'hex') as key
          from (select distinct t.lane from ${schema}.stream t) s
         cross join (select n.nspname::text from pg_catalog.pg_class r join pg_catalog.pg_namespace n on n.oid = r.relnamespace
                      where r.oid = '${schema}.stream'::regclass) c) w
  join ${schema}.advisory_locks() k on k.key = w.key
  left join ${schema}.node n on n.listener_pid = k.pid and n.listener_start = coalesce(k.backend_start, n.listener_start);
