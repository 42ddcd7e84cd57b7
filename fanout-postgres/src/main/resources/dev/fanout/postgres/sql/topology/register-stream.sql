-- Inserts a stream unless it exists. The caller then reads the stored settings and compares them with its own.
-- Parameters: name, partitions, partitioner, entity types, lane, retention in microseconds
-- Writes: stream · Locks: waits for an uncommitted row of the same name · Index: stream_name_key
insert into ${schema}.stream (name, partitions, partitioner, entity_types, lane, retention)
values (?, ?, ?, ?, ?, ?::bigint * interval '1 microsecond')
on conflict (name) do nothing
