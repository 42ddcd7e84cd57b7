-- The common table expression of the partition sets that have ended, as (stream, below): the stream's partitions below that number belong
-- to them. A set has ended once retention has removed a record of a later set. Its own records are older, so they have expired too, and
-- may be followed by events that are gone: a new reader MUST NOT receive them, or it would restore a deleted entity.
-- Each partition still keeps its last row, because every release reads the head from it and takes a missing row for a restore.
-- Reads: stream (small); log, at most one probe of the primary key per partition of a repartitioned stream
ended as materialized (
    select s.no as stream, ${schema}.set_start(s, t.nth) as below
      from ${schema}.stream s
     cross join lateral (
           select n.nth from (select ${schema}.span(1, pg_catalog.cardinality(s.sealed_sets) + 1)::integer as nth) n
            where exists (select from (select ${schema}.span(${schema}.set_start(s, n.nth), ${schema}.set_start(s, n.nth + 1))::integer
                                              as partition) p
                           where (select l.position from ${schema}.log l
                                   where l.stream = s.no and l.partition = p.partition order by l.position limit 1) > 0)
            order by n.nth desc limit 1) t
     where s.sealed_sets <> '{}'
)
