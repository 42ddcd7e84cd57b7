-- Returns whether an attachment has finished the sealed partition set that it reads: its cursors and lagging queue instances are at the
-- end of each partition, and, if :with_requests is true, no requeue or discard is pending there.
-- Reads: attachment, stream; cursor and log, one backward probe of the primary key per partition; queue_behind by a range of the
--   primary key; queue_instance by primary key; parked_entity by parked_entity_wish · Locks: nothing
with sealed as materialized (
    ${include:sealed-partitions}
)
select coalesce(pg_catalog.bool_and(
           coalesce(c.position, 0) >= h.head
           and not exists (select from ${schema}.queue_behind b
                            cross join lateral (select k.removed_at from ${schema}.queue_instance k where k.no = b.instance limit 1) i
                            where b.attachment = p.attachment and b.partition = p.partition and b.position < h.head
                              and i.removed_at is null offset 0)
           and not exists (select from ${schema}.parked_entity e
                            where :with_requests::boolean
                              and e.attachment = p.attachment and e.partition = p.partition and e.wish is not null offset 0)), false)
  from sealed p
 cross join lateral (select coalesce((select l.position + 1 from ${schema}.log l
                                       where l.stream = p.stream and l.partition = p.partition
                                       order by l.position desc limit 1), 0) as head) h
  left join lateral (select k.position from ${schema}.cursor k
                      where k.attachment = p.attachment and k.partition = p.partition
                      order by k.step desc limit 1) c on true
