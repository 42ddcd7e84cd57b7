-- fanout: query plans that neither trigger JIT compilation nor depend on fresh statistics.
--
-- PostgreSQL compiles a query whose estimated cost exceeds jit_above_cost (100,000 by default), which takes from 100 ms to seconds.
-- A view cannot carry settings, so the views below keep their estimated cost low instead. Their columns and rows are unchanged; the
-- migrations that created them describe those. Two techniques are used:
--
-- 1. A loop over lanes, missing ranges, children, partitions or queue instances goes through elements() or span(), which are estimated
--    at one row. The estimate then covers one pass of the loop body, which consists of index probes.
-- 2. A range scan has two bounds whose values the planner cannot see, and such a LIMIT. (select 9223372036854775807) excludes no
--    row, but the planner assumes 0.5% of the rows for the range and 10% of those for the LIMIT.

-- Returns the elements of an array. STRICT prevents inlining, which would discard the row estimate.
create function ${schema}.elements(p_array anyarray) returns setof anyelement
language sql immutable strict rows 1 as $$
    select pg_catalog.unnest(p_array)
$$;

alter function ${schema}.span(bigint, bigint) rows 1;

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
                  order by l.position limit 1), (select pg_catalog.clock_timestamp()) - f.began_at, '0') as age,
       case when c.position > c.anchor then
           greatest(c.advanced_at - a.delay - (select l.committed_at from ${schema}.log l
                                                where l.stream = s.no and l.partition = p.partition and l.position = c.position - 1), '0')
       end as apply,
       (select count(*) from (select from ${schema}.parked_event k
                               where k.attachment = a.no and k.partition = p.partition and k.position >= 4611686018427387904
                               order by k.position limit 10000) k) as parked_of_history,
       coalesce(f.unfilled, 0) as unfilled, coalesce(f.examined, 0) as examined
  from ${schema}.elements(array(select t from ${schema}.attachment t where t.detached_at is null)) a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
 cross join lateral (select * from ${schema}.cursor k
                      where k.attachment = a.no and k.partition = p.partition
                      order by k.step desc limit 1) c
 cross join lateral (select coalesce((select l.position + 1 from ${schema}.log l
                                       where l.stream = s.no and l.partition = p.partition
                                       order by l.position desc limit 1), 0) as head) h
  left join ${schema}.filling f on f.attachment = a.no and f.partition = p.partition;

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

-- No LIMIT here: it would keep a caller's conditions from reaching the index. The range in HAVING lowers the estimated number of groups.
create or replace view ${schema}.rollup_total as
select p.rollup, p.tenant, p.group_id, sum(p.entities)::bigint as entities, sum(p.amount) as amount,
       (select min(m.amount) from ${schema}.rollup_member m
         where m.rollup = p.rollup and m.tenant = p.tenant and m.group_id = p.group_id) as lowest,
       (select max(m.amount) from ${schema}.rollup_member m
         where m.rollup = p.rollup and m.tenant = p.tenant and m.group_id = p.group_id) as highest
  from ${schema}.rollup_part p
 group by p.rollup, p.tenant, p.group_id
having sum(p.entities) between 1 and (select 9223372036854775807);

-- The functions below run in the application's transaction. A SET clause applies for the duration of the call only, so the application's
-- settings stay as they are. Without it, a session that planned a statement while the table was empty keeps a sequential scan until the
-- next ANALYZE. CREATE OR REPLACE FUNCTION drops these clauses unless it repeats them.
alter function ${schema}.append set enable_seqscan = off set enable_bitmapscan = off set jit = off;

-- A generic plan assumes short arrays and would join those of a large batch with nested loops.
alter function ${schema}.append_batch set enable_nestloop = off set jit = off;

-- Gives an entity its next version if it has the expected one, and locks it. Returns no row otherwise.
create function ${schema}.advance_entity(
    p_deleted boolean, p_source_version bigint, p_state jsonb, p_clears boolean,
    p_tenant text, p_type text, p_id text, p_expecting bigint, p_above_source_version bigint)
returns table (no bigint, version bigint, deleted boolean)
language plpgsql volatile rows 1
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    return query
    update ${schema}.entity e
       set version = e.version + 1,
           deleted = p_deleted,
           source_version = coalesce(p_source_version, e.source_version),
           state = coalesce(p_state, case when not p_clears then e.state end)
     where e.tenant = p_tenant and e.type = p_type and e.id = p_id and e.version = p_expecting
       and (e.source_version >= p_above_source_version) is not true
    returning e.no, e.version, e.deleted;
end
$$;

-- Returns an entity's row, if it exists.
create function ${schema}.find_entity(p_tenant text, p_type text, p_id text) returns setof ${schema}.entity
language plpgsql stable rows 1
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    return query select e.* from ${schema}.entity e where e.tenant = p_tenant and e.type = p_type and e.id = p_id;
end
$$;

-- Returns the streams that an event was appended to, if the event exists.
create function ${schema}.find_streams(p_entity_no bigint, p_version bigint) returns table (streams integer[])
language plpgsql stable rows 1
set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
begin
    return query select v.streams from ${schema}.event v where v.entity_no = p_entity_no and v.version = p_version;
end
$$;

-- Existing roles must keep working where default privileges withhold EXECUTE. These functions run with the caller's table privileges.
grant execute on function ${schema}.elements, ${schema}.advance_entity, ${schema}.find_entity, ${schema}.find_streams to public;
