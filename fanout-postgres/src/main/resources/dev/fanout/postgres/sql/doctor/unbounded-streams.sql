-- Lists the streams that take appends and keep their whole history.
-- Parameters: none
-- Reads: stream (small) · Locks: nothing · Index: none needed
select s.name
  from ${schema}.stream s
 where pg_catalog.cardinality(s.entity_types) > 0 and coalesce(s.history, 'all') = 'all'
 order by s.name
