-- Reads the entities that have outbox rows for a stream, with the lowest version of each.
-- MUST exclude rows for other streams: an event pending for another stream may already be published in this one.
-- Parameters: 1 stream
-- Reads: outbox, all of it; event by primary key, once per row · Locks: nothing
select v.entity_no, min(v.version)
  from ${schema}.outbox o
 cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = o.event_seq offset 0) v
 where o.stream = ?
 group by v.entity_no
