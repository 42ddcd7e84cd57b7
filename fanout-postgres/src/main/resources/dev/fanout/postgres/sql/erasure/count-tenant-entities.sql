-- Counts a tenant's entities.
-- Parameters: 1 tenant
-- Reads: entity by a range of its unique key · Locks: nothing
select count(*) from ${schema}.entity e where e.tenant = ?
