-- Erases a prefix of the given entities: the function erase_entities. Fails with 55000 beside a node that is too old.
-- Parameters: 1 tenants · 2 types · 3 ids (text[]) · 4 the number of events that ends the batch · 5 the lanes' wake channels (text[])
-- Returns the length of the prefix, and how many of those entities exist.
-- Reads and writes: entity, event, outbox, erasure, erased_type, erasure_counter, rollup_member, rollup_part, all by index
-- Locks: the entities, their events, and last the counter
select e.examined, e.existing from ${schema}.erase_entities(?, ?, ?, ?, ?) e
