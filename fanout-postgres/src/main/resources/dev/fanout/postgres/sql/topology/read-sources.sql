-- Reads the streams that declare sources, with those. Not part of read-streams.sql, which appends run before a migration has ended.
-- Parameters: none
-- Reads: stream (small) · Locks: nothing
select s.no, s.sources from ${schema}.stream s where s.sources <> '{}'
