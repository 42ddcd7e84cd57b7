-- Reads the version of the tombstone that ended the last erasure, for those of the given entities that were erased.
-- Parameters: 1 entity numbers (bigint[])
-- Reads: erasure by primary key · Locks: nothing
select r.entity_no, r.version from ${schema}.erasure r where r.entity_no = any (?::bigint[])
