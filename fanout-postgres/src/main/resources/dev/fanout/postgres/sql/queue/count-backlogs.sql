-- Counts the items of instances that count towards their depth limits: all live items, except up to 10,000 held ones of failing
-- entities. At most 100 of those are undecided, as in an outage: the entity has no failure that counted or advanced its schedule.
-- Parameters: 1 instances (bigint[]) · 2 limit
-- Reads: queue_item from the floor on, up to the limit; the instance's live rows of queue_held, and queue_held_holding per entity · Locks: nothing
select n.instance, least(m.most, l.items + h.items)::integer
  from unnest(?::bigint[]) n (instance)
 cross join (select ?::integer as most) m
 cross join lateral (select count(*) as items
                       from (select from ${schema}.queue_item q
                              where q.instance = n.instance
                                and q.no >= coalesce((select f.floor from ${schema}.queue_flight f
                                                       where f.instance = n.instance order by f.step desc limit 1), 0)
                              limit m.most) w) l
 cross join lateral (select coalesce(sum(e.items), 0)
                            - least(10000, coalesce(sum(e.items) filter (where e.failing and e.decided), 0)
                                           + least(100, coalesce(sum(e.items) filter (where e.failing and not e.decided), 0))) as items
                       from (select count(*) as items, count(k.cause) > 0 as failing,
                                    bool_or(k.failures > 0 or k.scheduled_retries > 0 or k.failed_attempts is not null) as decided,
                                    k.entity_no
                               from ${schema}.queue_held k
                              where k.instance = n.instance and k.state <> 'DEAD'
                              group by k.entity_no) g
                      cross join lateral (select exists (select from ${schema}.holding_items(n.instance, g.entity_no)) as holds offset 0) d
                      cross join lateral (select g.items, g.failing or d.holds as failing, g.decided or d.holds as decided) e) h
