-- Returns a row if one of the streams has a stored event of one of the types, or of any type if there are none.
-- Reads: event, sequentially up to the first match, because types have no index · Locks: nothing
select from ${schema}.event v
 where v.streams && :streams::integer[] and (pg_catalog.cardinality(:types::text[]) = 0 or v.type = any (:types::text[]))
 limit 1
