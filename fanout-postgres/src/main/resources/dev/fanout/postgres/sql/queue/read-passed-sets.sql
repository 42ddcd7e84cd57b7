-- Reads when the newest record of the partition sets that a queue has passed was published (microseconds), whether that record is younger
-- than the stream's retention, and which of the given instances are new (their indexes, from 1). Returns no row if there is no such record.
-- Parameters: 1 tenants (text[]) · 2 ids (text[]) · 3 queue · 4 attachment
-- Reads: attachment, stream; log, one backward probe of the primary key per passed partition; queue_instance by queue_instance_id
-- Locks: nothing. MUST follow lock-queue.sql as a separate statement, so that the queue passes no barrier meanwhile.
select (date_part('epoch', h.committed_at) * 1000000)::bigint, h.committed_at > pg_catalog.clock_timestamp() - s.retention,
       array(select n.nth::integer from unnest(?::text[], ?::text[]) with ordinality n (tenant, id, nth)
              where not exists (select from ${schema}.queue_instance i
                                 where i.queue = ? and i.tenant = n.tenant and i.id = n.id and i.removed_at is null offset 0)
              order by n.nth)
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 cross join lateral (select max((select l.committed_at from ${schema}.log l
                                  where l.stream = s.no and l.partition = p.partition order by l.position desc limit 1)) as committed_at
                       from (select ${schema}.span(0, ${schema}.set_start(s, a.reading_set))::integer as partition) p) h
 where a.no = ? and h.committed_at is not null
