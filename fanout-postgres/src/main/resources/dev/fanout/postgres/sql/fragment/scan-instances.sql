-- Sums up all instances per queue for read-statistics.sql, reading each page of their tables once. Reads nothing unless method.scans.
-- The plan MUST NOT depend on the tables' statistics. A condition on ctid reads a table in physical order although sequential scans
-- are disabled, a full join is never a nested loop, and IN over an array is always hashed.
with contents as materialized (
    select coalesce(q.instance, h.instance) as instance, coalesce(q.items, 0) + coalesce(h.items, 0) as items, h.dead, h.died_at,
           least(q.oldest, h.oldest) as oldest, least(q.oldest, h.due_at, h.leased_until) as available_at,
           greatest(h.leased_until, h.held_at) as claimed_at
      from (select k.instance, count(*) as items, min(k.enqueued_at) as oldest
              from (select k.instance, k.enqueued_at from ${schema}.queue_item k where k.ctid >= '(0,0)' offset 0) k
             group by k.instance) q
      full join (select k.instance, count(*) filter (where k.state <> 'DEAD') as items, count(*) filter (where k.state = 'DEAD') as dead,
                        min(k.enqueued_at) filter (where k.state <> 'DEAD') as oldest, max(k.held_at) as held_at,
                        min(k.due_at) filter (where k.state = 'WAITING') as due_at,
                        max(k.due_at) filter (where k.state = 'IN_FLIGHT') as leased_until,
                        max(k.held_at) filter (where k.state = 'DEAD') as died_at
                   from (select k.instance, k.state, k.enqueued_at, k.held_at, k.due_at
                           from ${schema}.queue_held k where k.ctid >= '(0,0)' offset 0) k
                  group by k.instance) h on h.instance = q.instance
), instances as materialized (
    select i.queue, i.no, c.items, c.dead, c.died_at, c.oldest,
           case when c.available_at <= now() and not i.paused
                then greatest(c.available_at, c.claimed_at, f.until, s.throttled_until) end as unclaimed_since
      from (select k.queue, k.no, k.tenant, k.id, k.paused
              from ${schema}.queue_instance k
             where k.ctid >= '(0,0)'
               and case when k.removed_at is null then k.no in (select unnest(array(select c.instance from contents c))) end
            offset 0) i
      full join contents c on c.instance = i.no
      full join (select k.instance, (select max(u.until) from unnest(k.until) u (until)) as until
                   from ${schema}.queue_flight k
                  where k.ctid >= '(0,0)'
                    and case when k.until <> '{}' then k.instance in (select unnest(array(select c.instance from contents c))) end
                 offset 0) f on f.instance = i.no
      full join (select (select a.no from attached a where a.name = k.child) as queue, k.tenant, k.instance, k.throttled_until
                   from (select k.* from ${schema}.rate_schedule k where k.ctid >= '(0,0)' offset 0) k
                  where k.scope = 'INSTANCE'
                 offset 0) s on (s.queue, s.tenant, s.instance) = (i.queue, i.tenant, i.id)
)
select i.queue, coalesce(sum(i.items), 0)::bigint as items, coalesce(sum(i.dead), 0)::bigint as dead, min(i.oldest) as oldest,
       (array_agg(i.no order by i.unclaimed_since, i.no) filter (where i.unclaimed_since < now()))[1] as longest_unclaimed,
       (array_agg(i.no order by i.died_at desc, i.no desc) filter (where i.died_at is not null))[1] as last_dead
  from instances i
 where (select m.scans from method m)
 group by i.queue
