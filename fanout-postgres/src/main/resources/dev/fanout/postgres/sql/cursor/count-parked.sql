-- Counts the parked events of a child's partition in a range of positions. A cursor does not count those as lost when
-- retention has removed their records.
-- Parameters: 1 attachment · 2 partition · 3 the first position · 4 the position after the last one
-- Reads: parked_entity and parked_event by ranges of their primary keys, covering all of the child's parked events. It
--   runs only when records ahead of the cursor are missing, too rarely to justify an index on positions · Locks:
--   nothing
select count(*)
  from (select k.attachment, k.entity_no from ${schema}.parked_entity k where k.attachment = ? and k.partition = ?) e
 cross join lateral (select from ${schema}.parked_event p
                      where p.attachment = e.attachment and p.entity_no = e.entity_no and p.position >= ? and p.position < ?
                     offset 0) p
