-- Resets the counts of lost records of a queue's instances, because an operator has accepted the loss.
-- Parameters: 1 queue name
-- Writes: queue_instance · Locks: the queue's row, and then the instances by number, as lock-queue-instances.sql does
-- Index: queue_instance_id
update ${schema}.queue_instance i
   set lost = 0
 where i.no = any (array(
       select k.no from ${schema}.queue_instance k
        where k.queue = (select q.no from ${schema}.queue q where q.name = ? for no key update)
          and k.removed_at is null and k.lost > 0
        order by k.no
          for no key update))
