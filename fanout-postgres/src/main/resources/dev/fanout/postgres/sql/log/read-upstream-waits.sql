-- Reads how long the oldest event has waited at each stage before a stream's log, in one snapshot.
-- Parameters: 1 the stream's name
-- Returns a row for each lane and forwarding child, in the order in which events pass them: microseconds, null if nothing waits, and
--   0 if the time is unknown.
-- Reads: stream, attachment (small); the view backlog, because an appender cannot read the outbox; parked_event by primary key;
--   cursor and log, one probe of the primary key per partition · Locks: nothing
with recursive path (stream, depth) as (
    select s.no, 0 from ${schema}.stream s where s.name = ?
    union all
    select a.stream, p.depth + 1 from path p join ${schema}.attachment a on a.target = p.stream and a.detached_at is null
)
select (date_part('epoch', w.waited) * 1000000)::bigint
  from path p
  join ${schema}.stream s on s.no = p.stream
 cross join lateral (
       select 1 as stage,
              case when a.detached_at is not null or exists (select from ${schema}.parked_event k where k.attachment = a.no offset 0)
                   then interval '0'
                   else (select max(greatest(pg_catalog.clock_timestamp() - l.committed_at, '0'))
                           from (select ${schema}.span(0, u.partitions)::integer as partition
                                   from ${schema}.stream u where u.no = a.stream) n
                           left join lateral (select k.position from ${schema}.cursor k
                                               where k.attachment = a.no and k.partition = n.partition
                                               order by k.step desc limit 1) c on true
                          cross join lateral (select g.committed_at from ${schema}.log g
                                               where g.stream = a.stream and g.partition = n.partition
                                                 and g.position >= coalesce(c.position, 0)
                                               order by g.position limit 1) l)
              end as waited
         from (select t.no, t.stream, t.detached_at from ${schema}.attachment t
                where t.target = s.no and (t.detached_at is null or s.entity_types = '{}')
                order by t.detached_at nulls first limit 1) a
       union all
       select 2, (select b.age from ${schema}.backlog b where b.lane = s.lane and b.waiting > 0)) w
 order by p.depth desc, w.stage
