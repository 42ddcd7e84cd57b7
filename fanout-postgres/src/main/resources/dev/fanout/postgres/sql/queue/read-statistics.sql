-- Sums up the items of every attached queue, at a cost that neither the number of instances nor their depth can raise past a bound.
-- Parameters: 1 instance limit · 2 item limit
-- Returns, by queue name: name, live items, dead items, age of the oldest live item, the longest time without a claim (both in
--   microseconds), whether a limit was reached, and the cause of the latest death. Then tenant, id, live items, dead items and age
--   of two instances: the one that is unclaimed for longest, and the one with the latest death. Last, the age of the oldest record
--   that a saturated or failing instance lacks, the cause of a filter function that fails, and the records that instances have lost.
-- Reads: queue_item, queue_held_entity and queue_held_dead by skipping from instance to instance; a few probes per instance found;
--   at most the item limit per count, and as many rows of queue_behind and queue_instance; queue_block by queue_block_place · Locks: nothing
-- The three searches cover all queues at once. Probing an instance costs about 25 buffers. If a search finds 100 instances, and at
-- least one for every four pages of the tables, those are scanned instead (scan-instances.sql), and only two per queue are probed.
-- If the tables are too large for that and a search reaches the instance limit, the first instances of each queue are examined too,
-- so that a queue with many instances cannot hide a small one.
-- An instance counts as claimed until its last lease ends, and whenever a consumer last returned one of its items
-- or waited for its rate limit. A paused one needs no consumer.
with recursive request as materialized (
    select p.instances, p.items,
           least(p.instances, greatest(99, (select sum(pg_catalog.pg_relation_size(t)) / 8192 / 4
                                              from unnest(array['${schema}.queue_item', '${schema}.queue_held', '${schema}.queue_flight',
                                                                '${schema}.queue_instance', '${schema}.rate_schedule']::regclass[]) t)))::integer as probed
      from (select ?::integer as instances, ?::integer as items) p
), enqueued (instance, nth) as (
    (select q.instance, 1 from ${schema}.queue_item q order by q.instance, q.no limit 1)
    union all
    select n.instance, l.nth + 1 from enqueued l
     cross join lateral (select q.instance from ${schema}.queue_item q where q.instance > l.instance order by q.instance, q.no limit 1) n
     where l.nth <= (select r.probed from request r)
), held (instance, nth) as (
    (select h.instance, 1 from ${schema}.queue_held h where h.state <> 'DEAD' order by h.instance, h.entity_no limit 1)
    union all
    select n.instance, l.nth + 1 from held l
     cross join lateral (select h.instance from ${schema}.queue_held h
                          where h.instance > l.instance and h.state <> 'DEAD' order by h.instance, h.entity_no limit 1) n
     where l.nth <= (select r.probed from request r)
), dead (instance, nth) as (
    (select h.instance, 1 from ${schema}.queue_held h where h.state = 'DEAD' order by h.instance, h.held_at limit 1)
    union all
    select n.instance, l.nth + 1 from dead l
     cross join lateral (select h.instance from ${schema}.queue_held h
                          where h.instance > l.instance and h.state = 'DEAD' order by h.instance, h.held_at limit 1) n
     where l.nth <= (select r.probed from request r)
), found as materialized (
    select e.instance, e.nth from enqueued e
    union all
    select h.instance, h.nth from held h
    union all
    select d.instance, d.nth from dead d
), method as materialized (
    select r.probed < r.instances and exists (select from found f where f.nth > r.probed) as scans from request r
), attached as materialized (
    select a.child as name, q.no, a.no as attachment, a.stream, a.paused
      from ${schema}.attachment a
      left join ${schema}.queue q on q.name = a.child
     where a.kind = 'QUEUE' and a.detached_at is null
), scanned as materialized (
    ${include:scan-instances}
), losses as materialized (
    select k.queue, sum(k.lost)::bigint as lost
      from (select k.queue, k.lost, k.removed_at from ${schema}.queue_instance k where k.lost > 0 offset 0) k
     where k.removed_at is null group by k.queue
), sampled as materialized (
    select i.no, a.no as queue
      from attached a
     cross join lateral (select k.no from ${schema}.queue_instance k
                          where k.queue = a.no and k.removed_at is null
                          order by k.tenant, k.id limit (select r.instances + 1 from request r)) i
     where (select max(f.nth) from found f) > (select r.instances from request r)
), examined as materialized (
    select i.queue, i.no, i.tenant, i.id, f.floor, d.held_at as died_at, d.cause,
           least(q.enqueued_at, h.enqueued_at) as oldest,
           case when least(q.enqueued_at, w.due_at, l.due_at) <= now()
                     and not i.paused and not exists (select from attached a where a.no = i.queue and a.paused)
                then greatest(least(q.enqueued_at, w.due_at, l.due_at), f.until, l.due_at, h.held_at, d.held_at,
                              (select s.throttled_until from ${schema}.rate_schedule s
                                where s.child = (select a.name from attached a where a.no = i.queue) and s.scope = 'INSTANCE'
                                  and s.tenant = i.tenant and s.instance = i.id)) end as unclaimed_since
      from (select f.instance from found f where not (select m.scans from method m)
            union select s.no from sampled s
            union select unnest(array[t.longest_unclaimed, t.last_dead]) from scanned t) n
     cross join lateral (select k.queue, k.no, k.tenant, k.id, k.removed_at, k.paused from ${schema}.queue_instance k where k.no = n.instance limit 1) i
     cross join lateral (select k.floor, (select max(u.until) from unnest(k.until) u (until)) as until
                           from ${schema}.queue_flight k where k.instance = i.no order by k.step desc limit 1) f
      left join lateral (select k.enqueued_at from ${schema}.queue_item k
                          where k.instance = i.no and k.no >= f.floor order by k.no limit 1) q on true
     cross join lateral (select min(s.enqueued_at) as enqueued_at, max(s.held_at) as held_at
                           from (select k.enqueued_at, k.held_at from ${schema}.queue_held k
                                  where k.instance = i.no and k.state <> 'DEAD' order by k.entity_no, k.no limit 100) s) h
      left join lateral (select k.due_at from ${schema}.queue_held k
                          where k.instance = i.no and k.state = 'WAITING' and k.due_at is not null order by k.due_at limit 1) w on true
      left join lateral (select k.due_at from ${schema}.queue_held k
                          where k.instance = i.no and k.state = 'IN_FLIGHT' and k.due_at is not null order by k.due_at desc limit 1) l on true
      left join lateral (select k.held_at, k.cause from ${schema}.queue_held k
                          where k.instance = i.no and k.state = 'DEAD' order by k.held_at desc, k.no desc limit 1) d on true
     where i.removed_at is null
)
select a.name, c.items, c.dead,
       coalesce((date_part('epoch', now() - coalesce(t.oldest, (select min(e.oldest) from examined e where e.queue = a.no))) * 1000000)::bigint, 0),
       coalesce((date_part('epoch', now() - u.unclaimed_since) * 1000000)::bigint, 0),
       greatest(c.items, c.dead) >= r.items or (select count(*) from sampled s where s.queue = a.no) > r.instances,
       d.cause,
       u.tenant, u.id, ${schema}.queue_depth(u.no, r.items),
       (select count(*) from (select from ${schema}.queue_held k where k.instance = u.no and k.state = 'DEAD' limit r.items) s),
       coalesce((date_part('epoch', now() - u.oldest) * 1000000)::bigint, 0),
       d.tenant, d.id, ${schema}.queue_depth(d.no, r.items),
       (select count(*) from (select from ${schema}.queue_held k where k.instance = d.no and k.state = 'DEAD' limit r.items) s),
       coalesce((date_part('epoch', now() - d.oldest) * 1000000)::bigint, 0),
       coalesce((date_part('epoch', now() - b.oldest) * 1000000)::bigint, 0),
       coalesce(b.cause, (select k.cause from ${schema}.queue_block k
                           cross join lateral (select from ${schema}.queue_instance i where i.no = k.instance and i.removed_at is null limit 1) i
                           where k.queue = a.no limit 1)),
       -- A row takes about 200 bytes. A table of more rows than the limit may lack queue_instance_lost.
       case when pg_catalog.pg_relation_size('${schema}.queue_instance') <= 200::bigint * r.items
            then coalesce((select l.lost from losses l where l.queue = a.no), 0)
            else (select coalesce(sum(s.lost), 0)::bigint
                    from (select k.lost from ${schema}.queue_instance k where k.queue = a.no and k.removed_at is null limit r.items) s) end
  from attached a
 cross join request r
  left join scanned t on t.queue = a.no
 cross join lateral (
       select least(r.items, coalesce(t.items,
              (select count(*)
                 from (select from examined e
                        cross join lateral ((select from ${schema}.queue_item k where k.instance = e.no and k.no >= e.floor limit r.items)
                                            union all
                                            (select from ${schema}.queue_held k where k.instance = e.no and k.state <> 'DEAD' limit r.items)) k
                        where e.queue = a.no and e.oldest is not null limit r.items) s))) as items,
              least(r.items, coalesce(t.dead,
              (select count(*)
                 from (select from examined e
                        cross join lateral (select from ${schema}.queue_held k where k.instance = e.no and k.state = 'DEAD' limit r.items) k
                        where e.queue = a.no and e.died_at is not null limit r.items) s))) as dead
       offset 0) c
 cross join lateral (
       select min(l.committed_at) as oldest, min(p.cause) as cause
         from (select s.partition, min(s.position) as position, min(s.cause) filter (where s.state = 'FAILING') as cause
                 from (select k.partition, k.position, k.state, k.cause from ${schema}.queue_behind k
                        cross join lateral (select from ${schema}.queue_instance i where i.no = k.instance and i.removed_at is null limit 1) i
                        where k.attachment = a.attachment and k.state <> 'CATCHING_UP' limit r.items) s
                group by s.partition) p
         left join lateral (select k.committed_at from ${schema}.log k
                             where k.stream = a.stream and k.partition = p.partition and k.position >= p.position
                             order by k.position limit 1) l on true) b
  left join lateral (select e.* from examined e where e.queue = a.no and e.unclaimed_since < now()
                      order by e.unclaimed_since, e.no limit 1) u on true
  left join lateral (select e.* from examined e where e.queue = a.no and e.died_at is not null
                      order by e.died_at desc, e.no desc limit 1) d on true
 order by a.name collate "C"
