-- Finds the streams of a stored event, so that a repeated append returns the original result even if routes have changed.
-- Parameters: 1 tenant · 2 type · 3 id · 4 version
-- Reads: entity by its unique key, event by (entity, version) · Locks: nothing; the append holds the entity's lock by then
-- Returns the numbers of the streams, as the event has recorded them.
select v.streams
  from ${schema}.find_entity(?, ?, ?) e
 cross join lateral ${schema}.find_streams(e.no, ?) v
