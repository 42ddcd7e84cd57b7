-- Reads a partition's latest backfill checkpoint.
-- Parameters: 1 rebuild · 2 partition
-- Reads: rebuild_place, one backward probe of the primary key · Locks: nothing
select l.step, l.entity_no, l.version, l.examined, l.applied, l.through
  from ${schema}.rebuild_place l
 where l.rebuild = ? and l.partition = ?
 order by l.step desc limit 1
