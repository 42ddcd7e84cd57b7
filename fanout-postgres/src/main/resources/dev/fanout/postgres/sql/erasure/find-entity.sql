-- Finds an entity's number.
-- Parameters: 1 tenant · 2 type · 3 id
-- Reads: entity by its unique key · Locks: nothing
select e.no from ${schema}.entity e where e.tenant = ? and e.type = ? and e.id = ?
