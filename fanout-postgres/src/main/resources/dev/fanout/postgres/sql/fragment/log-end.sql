-- The position after the last record in partition p.partition of the stream of attachment a.
-- Reads: log, one backward probe of the primary key
coalesce((select l.position + 1 from ${schema}.log l
           where l.stream = a.stream and l.partition = p.partition
           order by l.position desc limit 1), 0)
