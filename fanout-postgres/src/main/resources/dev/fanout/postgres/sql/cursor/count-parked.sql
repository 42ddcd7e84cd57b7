-- Counts the events of a child's partition that are parked at positions: a cursor that finds those gone from the log has not lost
-- them.
-- Parameters: 1 attachment · 2 partition · 3 the first position · 4 the position behind the last one
-- Reads: parked_entity and parked_event by ranges of their primary keys, all that the child has set aside: asked only where records
-- are gone from the log before the cursor, which is rarer than any index on positions would be worth · Locks: nothing
select count(*)
  from (select k.attachment, k.entity_no from ${schema}.parked_entity k where k.attachment = ? and k.partition = ?) e
 cross join lateral (select from ${schema}.parked_event p
                      where p.attachment = e.attachment and p.entity_no = e.entity_no and p.position >= ? and p.position < ?
                     offset 0) p
