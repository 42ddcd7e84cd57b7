-- Reads, for each child with unread records, the age of the oldest, and whether retention has already removed unread records.
-- A queue instance that is behind its queue reads from a position of its own, which counts as the queue's.
-- Parameters: none
-- Reads: the view progress, which says by what index; queue_behind (small); log, one probe of the primary key per position
--   · Locks: nothing
select pg_catalog.split_part(a.child, '@', 1) as child, s.name as stream, p.instance, pg_catalog.bool_or(a.paused) as paused,
       extract(epoch from pg_catalog.clock_timestamp() - min(l.committed_at)) as seconds,
       extract(epoch from max(a.delay)) as delay_seconds,
       extract(epoch from s.retention) as retention_seconds,
       pg_catalog.bool_or(l.position > p.position) as overtaken,
       -- The doctor also examines a schema from before that column, in which every child drops without declaring it.
       pg_catalog.bool_or(pg_catalog.to_jsonb(a) ->> 'drop_behind' is distinct from 'false') as drops,
       pg_catalog.bool_and(pg_catalog.to_jsonb(a) ->> 'drop_behind' is not distinct from 'true') as declares_drop
  from (select g.attachment, g.partition, g.position, false as instance from ${schema}.progress g
        union all
        select b.attachment, b.partition, min(b.position), true from ${schema}.queue_behind b group by b.attachment, b.partition) p
  join ${schema}.attachment a on a.no = p.attachment and a.detached_at is null
  join ${schema}.stream s on s.no = a.stream
 cross join lateral (select k.position, k.committed_at from ${schema}.log k
                      where k.stream = s.no and k.partition = p.partition and k.position >= p.position
                      order by k.position limit 1) l
 group by 1, s.name, s.retention, p.instance
 order by 1, p.instance
