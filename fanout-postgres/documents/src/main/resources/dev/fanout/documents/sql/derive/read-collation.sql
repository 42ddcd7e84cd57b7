-- Returns a collation's qualified name, and whether it is deterministic.
-- Parameters: 1 collation
select pg_catalog.format('%s.%I', c.collnamespace::regnamespace, c.collname), c.collisdeterministic
  from pg_catalog.pg_collation c
 where c.oid = ?::oid
