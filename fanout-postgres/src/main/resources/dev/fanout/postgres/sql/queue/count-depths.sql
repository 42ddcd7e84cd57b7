-- Counts the pending and in-flight items of instances, up to a limit.
-- Parameters: 1 instances (bigint[]) · 2 limit
-- Reads: as queue_depth of V3: at most that many entries per instance · Locks: nothing
select n.instance, ${schema}.queue_depth(n.instance, m.most)
  from unnest(?::bigint[]) n (instance)
 cross join (select ?::integer as most) m
