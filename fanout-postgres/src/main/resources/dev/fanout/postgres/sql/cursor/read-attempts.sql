-- Reads which event of a parked entity failed last, and how often the entity has failed.
-- Parameters: 1 attachment · 2 entity
-- Reads: parked_entity by its primary key · Locks: nothing
select b.version, b.attempts from ${schema}.parked_entity b where b.attachment = ? and b.entity_no = ?
