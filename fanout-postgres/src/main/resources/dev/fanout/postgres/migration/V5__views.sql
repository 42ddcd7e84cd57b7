-- fanout: how far everything is, for anyone with psql and for the engine itself, which reads the same views.
--
-- A view reads with its owner's rights: whoever looks needs SELECT on it, and on no table. Each takes one snapshot, and so speaks of
-- one moment. What it costs grows with the number of children and partitions, and with what is behind, and not with the history:
-- LATERAL with ORDER BY or LIMIT leaves the planner nothing but a probe of an index per row, whatever the statistics say.
-- Ages are told by the database's clock, which also wrote the times that they are counted from.

-- When a row was put there: of an event that is passed on to a child stream, much later than the event was written.
alter table ${schema}.outbox add column written_at timestamptz not null default clock_timestamp();

-- When the look began that published last. A frontier that is stored without a publication takes it along.
alter table ${schema}.frontier add column looked_at timestamptz not null default now();

-- When this node's relays last looked into each lane (the first element is lane 0), as of its last heartbeat. A relay with nothing to do
-- looks all the same; one whose loop has ended does not, though its node goes on beating.
alter table ${schema}.node add column looked_at timestamptz[];

-- What failed last, per child and partition. Written by the node that delivers, seconds apart and only while something fails: seldom
-- enough for a row that is updated in place.
create table ${schema}.failure (
    attachment integer     not null references ${schema}.attachment (no) on delete cascade,
    partition  integer     not null,
    failed_at  timestamptz not null default clock_timestamp(),
    cause      text        not null,
    primary key (attachment, partition)
) with (fillfactor = 50);

-- The numbers from one up to another, which is not among them: partitions, and positions that are pending. The planner takes it for a few,
-- which it usually is; of generate_series it expects a thousand, and of a range of positions a third of the log: then it compiles each
-- query of a view for seconds. MUST stay STRICT, which keeps it from being put in the caller's place, estimate and all, and be called in a
-- SELECT list, where it is asked for one number after another.
create function ${schema}.span(p_from bigint, p_to bigint) returns setof bigint
language sql immutable strict rows 8 as $$
    select pg_catalog.generate_series(p_from, p_to - 1)
$$;

-- The rows of the outbox that wait, by lane and id, as a relay would find them: above the mark and in the ranges missing below it, never
-- among the dead rows of what was published. The LIMIT limits nothing: being a number that the planner can't know, it makes it take the way
-- that gives the first rows soonest, which is the index, instead of sorting all that waits.
create view ${schema}.unpublished as
select n.lane, o.id, o.event_seq, o.stream, o.partition, o.written_at, o.id > coalesce(f.mark, 0) as fresh
  from (select distinct s.lane from ${schema}.stream s) n
  left join lateral (select k.mark, k.missing_from, k.missing_to from ${schema}.frontier k
                      where k.lane = n.lane order by k.no desc limit 1) f on true
 cross join lateral (
    select m.*
      from rows from (unnest(f.missing_from), unnest(f.missing_to)) r (low, high)
     cross join lateral (select * from ${schema}.outbox w where w.lane = n.lane and w.id between r.low and r.high
                          order by w.id limit (select 9223372036854775807)) m
    union all
    select m.*
      from (select * from ${schema}.outbox w where w.lane = n.lane and w.id > coalesce(f.mark, 0)
             order by w.id limit (select 9223372036854775807)) m) o;

-- What waits in each lane, and whether somebody looks.
-- waiting: exact up to a thousand; above, by the ids, which count what was rolled back too
-- age:     since the oldest of them was written
-- silence: since a relay last looked; null where no node has one
-- asleep, relay: what the last event took that an append published: until a relay looked, and until it was published. Not told by a
--   stream that a child publishes to: those events are old when they come
create view ${schema}.backlog as
select n.lane,
       case when w.counted <= 1000 then w.counted
            else greatest(w.counted, (select o.id from ${schema}.outbox o where o.lane = n.lane order by o.id desc limit 1) - w.first + 1)
       end as waiting,
       coalesce(greatest((select pg_catalog.clock_timestamp()) - w.since, '0'), '0') as age,
       (select greatest(pg_catalog.clock_timestamp() - max(k.looked_at[n.lane + 1]), '0') from ${schema}.node k
        having max(k.looked_at[n.lane + 1]) is not null) as silence,
       case when f.looked_at <= t.committed_at then greatest(f.looked_at - t.occurred_at, '0') end as asleep,
       case when f.looked_at <= t.committed_at then t.committed_at - greatest(f.looked_at, t.occurred_at) end as relay
  from (select distinct s.lane from ${schema}.stream s) n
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
create view ${schema}.filling as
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
create view ${schema}.progress as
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
                  order by l.position limit 1), (select pg_catalog.clock_timestamp()) - f.began_at, '0') as age,
       case when c.position > c.anchor then
           greatest(c.advanced_at - a.delay - (select l.committed_at from ${schema}.log l
                                                where l.stream = s.no and l.partition = p.partition and l.position = c.position - 1), '0')
       end as apply,
       (select count(*) from (select from ${schema}.parked_event k
                               where k.attachment = a.no and k.partition = p.partition and k.position >= 4611686018427387904
                               order by k.position limit 10000) k) as parked_of_history,
       coalesce(f.unfilled, 0) as unfilled, coalesce(f.examined, 0) as examined
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
 cross join lateral (select * from ${schema}.cursor k
                      where k.attachment = a.no and k.partition = p.partition
                      order by k.step desc limit 1) c
 cross join lateral (select coalesce((select l.position + 1 from ${schema}.log l
                                       where l.stream = s.no and l.partition = p.partition
                                       order by l.position desc limit 1), 0) as head) h
  left join ${schema}.filling f on f.attachment = a.no and f.partition = p.partition
 where a.detached_at is null;

-- The lag of each lane and of each child's partition: how many events it is behind, and how late the oldest of them is. A child with a
-- delay is behind by what is due; one that is rebuilt also by what is left of its history, which is unfilled.
-- owner is the node that works on it; null: none.
create view ${schema}.lag as
select r.resource, r.behind, r.late, r.silence, r.parked, r.lost, n.name as owner, f.failed_at, f.cause as last_error,
       r.unfilled, r.needs_rebuild
  from (select 'lane/' || b.lane as resource, b.waiting as behind, coalesce(b.age, '0') as late, b.silence,
               null::bigint as parked, null::bigint as lost, null::integer as attachment, null::integer as partition,
               null::bigint as unfilled, null::boolean as needs_rebuild
          from ${schema}.backlog b
        union all
        select 'child/' || p.child || '/' || p.partition, p.due - p.position + p.unfilled, coalesce(p.age, '0'), null,
               p.parked + p.parked_of_history, p.lost, p.attachment, p.partition, p.unfilled, p.needs_rebuild
          from ${schema}.progress p) r
  left join ${schema}.lease l on l.resource = r.resource
  left join ${schema}.node n on n.id = l.node
  left join ${schema}.failure f on f.attachment = r.attachment and f.partition = r.partition;

-- What became of everything that was published since a child was attached. It always adds up: published is the sum of all that stands
-- behind it, at any moment, and balanced says so. It is the account of the log: what a rebuild takes from the history is on neither side.
create view ${schema}.audit as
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
create view ${schema}.divergence as
select b.child, n.tenant, n.type, n.id, e.version, b.why, b.since
  from (select p.child, p.attachment, r.event_seq, r.committed_at as since, 'pending' as why
          from ${schema}.progress p
         cross join lateral (select ${schema}.span(p.position, p.due) as position) o
         cross join lateral (select l.event_seq, l.committed_at from ${schema}.log l
                              where l.stream = p.stream and l.partition = p.partition and l.position = o.position limit 1) r
        union all
        select a.child, a.no, r.seq, r.committed_at, 'parked'
          from ${schema}.attachment a
         cross join lateral (select e.seq, k.committed_at
                               from ${schema}.parked_event k
                              cross join lateral (select v.seq from ${schema}.event v
                                                   where v.entity_no = k.entity_no and v.version = k.version limit 1) e
                              where k.attachment = a.no order by k.entity_no, k.version) r
         where a.detached_at is null
        union all
        select a.child, a.no, u.event_seq, u.written_at, 'unpublished'
          from ${schema}.attachment a
          join ${schema}.unpublished u on u.stream = a.stream
         where a.detached_at is null) b
 cross join lateral (select v.entity_no, v.version from ${schema}.event v where v.seq = b.event_seq limit 1) e
 cross join lateral (select t.tenant, t.type, t.id from ${schema}.entity t where t.no = e.entity_no limit 1) n
 -- acknowledged ahead of a cursor that waits for another entity
 where coalesce((select g.version from ${schema}.gate g
                  where g.attachment = b.attachment and g.entity_no = e.entity_no
                  order by g.version desc limit 1), 0) < e.version
union all
select a.child, null, null, null, null, 'rebuilding', f.began_at
  from (select distinct k.attachment, k.began_at from ${schema}.filling k) f
  join ${schema}.attachment a on a.no = f.attachment
union all
select a.child, null, null, null, null, 'needs rebuild', null
  from ${schema}.attachment a
 where a.detached_at is null
   -- a cursor that stands still has not counted yet what was removed before it
   and (a.needs_rebuild
        or exists (select from ${schema}.stream s
                    cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
                    where s.no = a.stream
                      and (select k.position from ${schema}.cursor k
                            where k.attachment = a.no and k.partition = p.partition order by k.step desc limit 1)
                        < (select l.position from ${schema}.log l
                            where l.stream = s.no and l.partition = p.partition order by l.position limit 1)))
   and a.no not in (select r.attachment from ${schema}.rebuild r where r.state in ('EMPTYING', 'FILLING'));

-- Who holds what. The first three kinds may be anybody in the whole cluster.
-- transaction: the oldest that writes. A relay on its way to sleep waits for it, and polls meanwhile
-- snapshot:    the oldest. Rows that died since can't be removed: ledgers and outbox grow
-- prepared:    a prepared transaction, which is both, and which no restart ends
-- lease:       which node works on what
-- wake lock:   whose relay is awake; of a session that is no living node's, until the relay has ended it
-- pid, held_by and since of other people's sessions are seen by members of pg_read_all_stats; others see the pid.
create view ${schema}.blockers as
(select 'transaction' as kind, 'transaction ' || a.backend_xid as what, a.pid, coalesce(a.application_name, '') as held_by, a.xact_start as since
   from pg_catalog.pg_stat_activity a
  where a.backend_xid is not null and a.pid <> pg_catalog.pg_backend_pid()
  order by pg_catalog.age(a.backend_xid) desc limit 1)
union all
(select 'snapshot', 'snapshot ' || a.backend_xmin, a.pid, coalesce(a.application_name, ''), a.xact_start
   from pg_catalog.pg_stat_activity a
  where a.backend_xmin is not null and a.pid <> pg_catalog.pg_backend_pid()
  order by pg_catalog.age(a.backend_xmin) desc limit 1)
union all
select 'prepared', x.gid, null, x.owner::text, x.prepared
  from pg_catalog.pg_prepared_xacts x
union all
select 'lease', l.resource, n.listener_pid, coalesce(n.name, 'node ' || l.node || ', which is gone'), n.joined_at
  from ${schema}.lease l
  left join ${schema}.node n on n.id = l.node
 where l.node is not null
union all
-- the lock's key is the first eight bytes of a hash of database, schema and lane, in two halves
select 'wake lock', 'lane/' || w.lane, k.pid, coalesce(n.name, 'a session of no node'), a.backend_start
  from (select s.lane, pg_catalog.encode(pg_catalog.substr(pg_catalog.sha256(
                           pg_catalog.convert_to(pg_catalog.current_database(), 'UTF8') || '\x00'::bytea
                           || pg_catalog.convert_to(c.nspname, 'UTF8') || '\x00'::bytea
                           || pg_catalog.convert_to('lane/' || s.lane, 'UTF8')), 1, 8), 'hex') as key
          from (select distinct t.lane from ${schema}.stream t) s
         cross join (select n.nspname::text from pg_catalog.pg_class r join pg_catalog.pg_namespace n on n.oid = r.relnamespace
                      where r.oid = '${schema}.stream'::regclass) c) w
  join pg_catalog.pg_locks k
    on k.locktype = 'advisory' and k.objsubid = 1 and k.mode = 'ExclusiveLock' and k.granted
   and k.classid::bigint = ('x' || pg_catalog.substr(w.key, 1, 8))::bit(32)::bigint
   and k.objid::bigint = ('x' || pg_catalog.substr(w.key, 9, 8))::bit(32)::bigint
   and k.database = (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database())
  left join pg_catalog.pg_stat_activity a on a.pid = k.pid
  left join ${schema}.node n on n.listener_pid = k.pid and n.listener_start = coalesce(a.backend_start, n.listener_start);
