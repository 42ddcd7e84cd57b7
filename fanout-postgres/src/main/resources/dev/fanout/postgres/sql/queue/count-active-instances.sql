-- Counts the instances of a queue that are not paused, up to a limit.
-- Parameters: 1 queue name · 2 limit
-- Reads: queue_instance by queue_instance_active · Locks: nothing
select count(*)
  from (select from ${schema}.queue_instance i
         where i.queue = (select q.no from ${schema}.queue q where q.name = ?) and i.removed_at is null and not i.paused
         order by i.no limit ?) s
