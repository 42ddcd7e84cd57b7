-- Lists the dead items of each instance, earliest death first.
-- Parameters: 1 limit per instance · 2 instances (bigint[])
-- Returns item, attempts, when it died (microseconds), cause, entity, version, instance.
-- Reads: queue_held by queue_held_dead, at most that many entries per instance · Locks: nothing
select d.no, d.attempts, (date_part('epoch', d.held_at) * 1000000)::bigint, d.cause, d.entity_no, d.version, n.instance
  from (select ?::integer as most) m
 cross join unnest(?::bigint[]) n (instance)
 cross join lateral (select * from ${schema}.queue_held h
                      where h.instance = n.instance and h.state = 'DEAD'
                      order by h.held_at, h.no limit m.most) d
 order by n.instance, d.held_at, d.no
