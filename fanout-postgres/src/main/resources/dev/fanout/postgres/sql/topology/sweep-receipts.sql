-- Deletes the receipts of removed instances. Only on the primary.
-- Parameters: 1 row limit
-- Reads: queue_instance by queue_instance_removed · Writes: queue_receipt by primary key · Locks: those rows
delete from ${schema}.queue_receipt
 where ctid = any (array(
       select w.ctid
         from (select k.no from ${schema}.queue_instance k where k.removed_at is not null order by k.removed_at offset 0) r
        cross join lateral (select d.ctid from ${schema}.queue_receipt d where d.instance = r.no offset 0) w
        where not pg_catalog.pg_is_in_recovery()
        limit ?))
