-- Lists entities by their numbers.
-- Parameters: 1 first number · 2 last number · 3 limit
-- Reads: entity by a range of its primary key · Locks: nothing
select t.no, t.tenant, t.type, t.id, t.version
  from ${schema}.entity t
 where t.no between ? and ?
 order by t.no limit ?
