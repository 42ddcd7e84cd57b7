-- Counts what waits for instances or is in flight, up to a bound.
-- Parameters: 1 instances (bigint[]) · 2 how far to count
-- Reads: as queue_depth of V3: that many entries per instance at the most · Locks: nothing
select n.instance, ${schema}.queue_depth(n.instance, m.most)
  from unnest(?::bigint[]) n (instance)
 cross join (select ?::integer as most) m
