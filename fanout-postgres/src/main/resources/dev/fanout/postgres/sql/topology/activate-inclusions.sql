-- Puts the sources of streams into effect. MUST follow raise-lanes.sql in its transaction: every earlier publication has then
-- committed, and every later one copies. An append that is still open does not matter, because its rows are published later.
-- Parameters: 1 streams (integer[])
-- Reads: event, one backward probe of the primary key · Writes: stream · Locks: those rows
update ${schema}.stream s set included = s.sources, boundary = (select coalesce(max(e.seq), 0) from ${schema}.event e)
 where s.no = any (?::integer[])
