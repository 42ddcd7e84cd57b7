-- Reads which entities have events in the outbox for a stream, and of each the lowest version.
-- MUST leave out rows for other streams: what waits for one of them may have long been published in this one.
-- Parameters: 1 stream
-- Reads: outbox, all of it; event by primary key, once per row · Locks: nothing
select v.entity_no, min(v.version)
  from ${schema}.outbox o
 cross join lateral (select e.entity_no, e.version from ${schema}.event e where e.seq = o.event_seq offset 0) v
 where o.stream = ?
 group by v.entity_no
