-- Adds sources to a stream. They take effect with activate-inclusions.sql.
-- Parameters: 1 sources (integer[]) · 2 stream
-- Reads: event, one backward probe of the primary key · Writes: stream by primary key · Locks: that row
update ${schema}.stream s
   set sources = s.sources || ?::integer[],
       boundary = case when s.sources = s.included then (select coalesce(max(e.seq), 0) from ${schema}.event e) else s.boundary end
 where s.no = ?
