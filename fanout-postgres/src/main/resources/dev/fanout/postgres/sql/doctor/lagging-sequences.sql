-- Lists the sequences that are behind their data, by the tests of raise_sequences in V8, and changes nothing.
-- With USAGE but without SELECT, a role cannot read a sequence that was not used since its last restart: certain is then false.
-- The statement's snapshot precedes the reads of the sequences, so a concurrent append causes no false result.
-- Parameters: none
-- Reads: the end of one index per sequence; 1,000 queue instances and rollup parts · Locks: nothing
with marks as materialized (
    select m.sequence, m.highest, pg_catalog.has_sequence_privilege(m.sequence, 'select') as readable
      from ${schema}.sequence_marks(1000) m
), compared as materialized (
    select m.sequence, m.highest,
           case when m.readable then ${schema}.sequence_next(m.sequence) else pg_catalog.pg_sequence_last_value(m.sequence) + 1 end as next
      from marks m
     where m.highest > 0
)
select c.relname::text as name, k.next is not null as certain, 'select * from ${schema}.raise_sequences(null);' as remedy
  from compared k
  join pg_catalog.pg_class c on c.oid = k.sequence
 where k.next is null or k.highest >= k.next
union
select 'outbox_lane_' || l.lane, true, 'select * from ${schema}.raise_sequences(null);'
  from ${schema}.misnumbered_lanes() l (lane)
 where (select pg_catalog.bool_and(m.readable) from marks m)
 order by name
