-- The common table expression of the partitions that have records, with their first position and their last record.
-- Reads: stream (small); log, two probes of the primary key per partition
bounds as materialized (
    select s.no as stream, p.partition, f.position as first, h.position as head, h.event_seq as head_seq,
           h.committed_at + s.retention as head_expires_at
      from ${schema}.stream s
     cross join lateral (select ${schema}.span(0, s.partitions)::integer as partition) p
     cross join lateral (select l.position from ${schema}.log l
                          where l.stream = s.no and l.partition = p.partition order by l.position limit 1) f
     cross join lateral (select l.position, l.event_seq, l.committed_at from ${schema}.log l
                          where l.stream = s.no and l.partition = p.partition order by l.position desc limit 1) h
)
