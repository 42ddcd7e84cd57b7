-- Adds entity types to a stream. Never removes any: a process of an older release may declare fewer.
-- Parameters: 1 entity types (text[]) · 2 stream name
-- Writes: stream · Locks: that row · Index: stream_name_key
update ${schema}.stream s
   set entity_types = array(select distinct t collate "C" from unnest(s.entity_types || ?::text[]) t order by 1)
 where s.name = ?
