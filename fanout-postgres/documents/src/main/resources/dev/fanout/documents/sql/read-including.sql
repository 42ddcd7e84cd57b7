-- Reads the streams that include a documents stream, in effect or only declared.
-- Parameters: 1 definition
-- Reads: stream (small) · Locks: none
select s.name from ${schema}.stream s join ${schema}.stream d on d.no = any (s.sources) where d.name = ?
