-- Deletes the pending queue items of a stream that is being deleted. Its children are already detached.
-- Parameters: 1 stream · 2 limit
-- Reads: attachment (small), queue, queue_instance by queue_instance_change · Writes: queue_item · Locks: those rows
-- Index: queue_item_pkey
delete from ${schema}.queue_item
 where ctid = any (array(
       select w.ctid
         from (select k.no from ${schema}.queue_instance k
                where k.queue = any (array(select q.no from ${schema}.attachment a join ${schema}.queue q on q.name = a.child
                                            where a.stream = ? and a.detached_at is not null))
                order by k.no offset 0) i
        cross join lateral (select x.ctid from ${schema}.queue_item x where x.instance = i.no offset 0) w
        limit ?))
