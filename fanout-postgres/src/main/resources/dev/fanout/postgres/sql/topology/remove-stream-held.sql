-- Deletes the queue_held rows of a stream that is being deleted. Its children are already detached.
-- Parameters: 1 stream · 2 limit
-- Reads: attachment (small), queue, queue_instance by queue_instance_change · Writes: queue_held · Locks: those rows,
--   in the same order as acknowledgements (lock_held)
delete from ${schema}.queue_held
 where ctid = any (array(
       select w.ctid
         from (select k.no from ${schema}.queue_instance k
                where k.queue = any (array(select q.no from ${schema}.attachment a join ${schema}.queue q on q.name = a.child
                                            where a.stream = ? and a.detached_at is not null))
                order by k.no offset 0) i
        cross join lateral (select x.ctid from ${schema}.queue_held x where x.instance = i.no order by x.entity_no, x.no for update) w
        limit ?))
