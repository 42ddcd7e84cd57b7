-- The common table expression of the readers that keep a stream's unread records in the log, with the first position that each has not
-- read, as holding (attachment, partition, instance, position). The instance is null for a child's cursor.
-- A child that reads a sealed set also holds the later sets, in which its cursors have not moved.
-- Requires: dropping-children.sql
-- Reads: attachment, stream (small); cursor, one backward probe of the primary key per child and partition; queue_behind by a range of
--   the primary key; queue_instance by primary key
holding as not materialized (
    select a.no as attachment, p.partition, r.instance, r.position
      from ${schema}.stream s
      join ${schema}.attachment a on a.stream = s.no
     cross join lateral (select ${schema}.span(greatest(${schema}.set_start(s, a.reading_set), :first_partition::integer),
                                               least(s.partitions, :end_partition::integer))::integer as partition) p
     cross join lateral (
           select null::bigint as instance,
                  coalesce((select k.position from ${schema}.cursor k
                             where k.attachment = a.no and k.partition = p.partition order by k.step desc limit 1), 0) as position
           union all
           select b.instance, b.position from ${schema}.queue_behind b
            cross join lateral (select from ${schema}.queue_instance i where i.no = b.instance and i.removed_at is null limit 1) i
            where b.attachment = a.no and b.partition = p.partition) r
     where s.no = :stream and a.detached_at is null and a.no not in (select d.no from dropping d)
)
