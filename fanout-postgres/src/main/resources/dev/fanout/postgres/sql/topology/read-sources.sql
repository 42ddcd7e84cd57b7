-- Reads the streams that declare sources, with those.
-- Parameters: none
-- Reads: stream (small) · Locks: nothing
select s.no, s.sources from ${schema}.stream s where s.sources <> '{}'
