-- Reads the children that keep records of a stream from before a moment in the log, with the number of those records. Returns one row
-- per child. For a queue that is the reader that keeps most: its cursor, or an instance.
-- Reads: as holding-readers.sql; log, about 40 probes of the primary key per partition; queue_instance by primary key · Locks: nothing
with recursive ${include:dropping-children}, ${include:holding-readers}, expired as materialized (
    select pg_catalog.array_agg(${schema}.position_since(s.no, p.partition, '-infinity') order by p.partition) as firsts,
           pg_catalog.array_agg(${schema}.position_since(
               s.no, p.partition, timestamptz 'epoch' + :before_micros::bigint * interval '1 microsecond') order by p.partition) as ends
      from ${schema}.stream s
     cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
     where s.no = :stream
)
select w.attachment, i.tenant, i.id, w.records
  from (select distinct on (h.attachment) h.attachment, h.instance,
               sum(greatest(0, e.ends[h.partition + 1] - greatest(h.position, e.firsts[h.partition + 1])))::bigint as records
          from holding h cross join expired e
         group by h.attachment, h.instance
         order by h.attachment, records desc, h.instance nulls first) w
  left join lateral (select k.tenant, k.id from ${schema}.queue_instance k where k.no = w.instance limit 1) i on true
 where w.records > 0
 order by w.attachment
