-- Lists dead items of instances, of each those that died first in front.
-- Parameters: 1 how many of each at the most · 2 instances (bigint[])
-- Returns item, attempts, when it died (microseconds), cause, entity, version, instance.
-- Reads: queue_held by queue_held_dead, that many entries per instance at the most · Locks: nothing
select d.no, d.attempts, (date_part('epoch', d.held_at) * 1000000)::bigint, d.cause, d.entity_no, d.version, n.instance
  from (select ?::integer as most) m
 cross join unnest(?::bigint[]) n (instance)
 cross join lateral (select * from ${schema}.queue_held h
                      where h.instance = n.instance and h.state = 'DEAD'
                      order by h.held_at, h.no limit m.most) d
 order by n.instance, d.held_at, d.no
