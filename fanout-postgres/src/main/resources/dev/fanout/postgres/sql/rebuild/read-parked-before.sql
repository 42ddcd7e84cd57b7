-- Reads the first deliveries that the predecessors of an attachment had parked, and that none of them has applied. Their rows stay
-- until the rebuild is complete, because the child needs a rebuild until then.
-- Reads: predecessor and parked_event by ranges of the primary key; parked_entity and gate, one probe per event and predecessor
-- Locks: nothing
-- Returns the entity number, and the lowest and highest version.
select e.entity_no, min(e.version), max(e.version)
  from ${schema}.predecessor p
 cross join lateral (select k.entity_no, k.version from ${schema}.parked_event k
                      where k.attachment = p.before and not k.replayed offset 0) e
 where p.attachment = :attachment and p.partition = :partition
   and not exists (select from ${schema}.parked_entity b
                    where b.attachment = p.before and b.entity_no = e.entity_no
                      and b.wish = 'DISCARD' and b.wish_up_to >= e.version offset 0)
   and not exists (select from ${schema}.predecessor o
                    cross join lateral (select from ${schema}.gate g
                                         where g.attachment = o.before and g.entity_no = e.entity_no and g.version >= e.version limit 1) g
                    where o.attachment = p.attachment and o.partition = p.partition offset 0)
 group by e.entity_no
