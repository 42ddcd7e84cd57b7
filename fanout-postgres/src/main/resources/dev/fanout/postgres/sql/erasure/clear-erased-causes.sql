-- Overwrites the failure causes that may quote erased events: the function clear_entity_causes.
-- Parameters: 1 entity numbers (bigint[]) · 2 whether this is a sweep · 3 grace period (microseconds) · 4 row limit per table
-- Returns the number of changed rows that name an entity.
-- Reads: erasure, parked_entity, queue_block and queue_held by probes for each entity; all of queue_behind, failure and rebuild
-- Locks: the changed rows, and the queues and instances of changed blocks
select ${schema}.clear_entity_causes(?::bigint[], ?, ?::bigint * interval '1 microsecond', ?)
