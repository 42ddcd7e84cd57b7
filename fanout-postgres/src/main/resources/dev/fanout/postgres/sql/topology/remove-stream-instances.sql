-- Deletes the unreferenced queue instances of a stream that is being deleted. Needs no notification, because no node runs a
-- detached queue.
-- Parameters: 1 stream · 2 limit
-- Reads: attachment (small), queue, queue_instance by queue_instance_change · Writes: queue_instance, queue_flight,
--   queue_behind · Locks: those rows · Index: queue_flight_pkey, queue_behind_instance
with deleted as materialized (
    select i.no
      from ${schema}.attachment a
      join ${schema}.queue q on q.name = a.child
      join ${schema}.queue_instance i on i.queue = q.no
     where a.stream = ? and a.detached_at is not null
     limit ?
), flight as (
    delete from ${schema}.queue_flight f where f.instance = any (array(select g.no from deleted g))
), behind as (
    delete from ${schema}.queue_behind b where b.instance = any (array(select g.no from deleted g))
)
delete from ${schema}.queue_instance i where i.no = any (array(select g.no from deleted g))
