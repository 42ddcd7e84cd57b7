-- Seals a stream's current partition set, adds a new one, and gives every attached child cursors in the new partitions. A child's
-- reading_set stays, so it now has a barrier.
-- Parameters: 1 stream · 2 the size of the new set
-- Reads: attachment (small); predecessor by a range of the primary key · Writes: stream, cursor, predecessor · Locks: those rows
-- MUST follow lock-all-streams.sql, which excludes attaching and the start of a rebuild, and be committed with raise-lanes.sql.
-- A child that needs a rebuild consults the gates of its predecessors in every partition, so the new partitions get them too.
with given as (
    select ?::integer as stream, ?::integer as size
), changed as (
    update ${schema}.stream s
       set sealed_sets = s.sealed_sets || ${schema}.current_set_size(s),
           partitions = s.partitions + g.size
      from given g
     where s.no = g.stream
    returning s.no, s.partitions - g.size as first, s.partitions - 1 as last
), added as materialized (
    select a.no as attachment, a.needs_rebuild, p.partition
      from changed c
      join ${schema}.attachment a on a.stream = c.no and a.detached_at is null
     cross join lateral pg_catalog.generate_series(c.first, c.last) p (partition)
), inherited as (
    insert into ${schema}.predecessor (attachment, partition, before, until)
    select n.attachment, n.partition, b.before, 0
      from added n
     cross join lateral (select distinct e.before from ${schema}.predecessor e where e.attachment = n.attachment) b
     where n.needs_rebuild
)
insert into ${schema}.cursor
       (attachment, partition, step, position, anchor, applied, gated, skipped, filtered, parked, discarded, lost)
select n.attachment, n.partition, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0 from added n
