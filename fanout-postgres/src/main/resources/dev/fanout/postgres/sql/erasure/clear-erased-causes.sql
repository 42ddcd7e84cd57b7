-- Overwrites the failure causes that may quote erased events: clear_erased_causes in V13.
-- Parameters: 1 grace period (microseconds) · 2 row limit per table
-- Returns the number of changed rows that name an entity.
-- Reads: all of parked_entity, queue_block, queue_held, queue_behind, failure and rebuild; erasure by one probe per row
-- Locks: the changed rows, and the queues and instances of changed blocks
select ${schema}.clear_erased_causes(?::bigint * interval '1 microsecond', ?)
