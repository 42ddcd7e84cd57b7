-- Deletes the queue_held rows of removed instances. Only on the primary.
-- Parameters: 1 row limit
-- Reads: queue_instance by queue_instance_removed · Writes: queue_held · Locks: those rows, skipping locked ones
delete from ${schema}.queue_held
 where ctid = any (array(
       select w.ctid
         from (select k.no from ${schema}.queue_instance k where k.removed_at is not null order by k.removed_at offset 0) r
        cross join lateral (select h.ctid from ${schema}.queue_held h where h.instance = r.no for update skip locked) w
        where not pg_catalog.pg_is_in_recovery()
        limit ?))
