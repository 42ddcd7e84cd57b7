-- The partitions of the sealed set that an attachment reads, as (attachment, child, stream, partition). No rows if the attachment has
-- ended, reads another set, or the set is not sealed.
-- Parameters: 1 attachment · 2 epoch · 3 the index of the set
select a.no as attachment, a.child, a.stream,
           ${schema}.span(${schema}.set_start(s, a.reading_set), ${schema}.set_start(s, a.reading_set + 1))::integer as partition
      from ${schema}.attachment a
      join ${schema}.stream s on s.no = a.stream
     where a.no = ? and a.epoch = ? and a.detached_at is null
       and a.reading_set = ? and a.reading_set < pg_catalog.cardinality(s.sealed_sets)
