-- Reads the routes in one batch of the history.
-- Parameters: 1 seq to start after · 2 events to examine
-- Reads: event by a range of its primary key · Locks: nothing
-- Returns each route with its first and last seq, and the number of its events.
select v.streams, min(v.seq), max(v.seq), count(*)
  from (select e.seq, e.streams from ${schema}.event e where e.seq > ? order by e.seq limit ?) v
 group by v.streams
