-- Reads all streams, including those that other processes declared.
-- Reads the sources through JSON, because appends and the starter run this before a migration has added that column.
-- Parameters: none
-- Reads: stream (small) · Locks: nothing · Index: none needed
select no, name, entity_types, partitions, sealed_sets, partitioner, lane, history,
       (extract(epoch from retention) * 1000000)::bigint as retention,
       array(select pg_catalog.jsonb_array_elements_text(pg_catalog.to_jsonb(s) -> 'sources')::integer) as sources
  from ${schema}.stream s
 order by no
