-- Records versions that were delivered under an ended attachment whose gates read-predecessor-gates.sql still reads. The owner
-- learned of the end only when it wrote its checkpoint. Needs no fencing, because it records a fact and moves no
-- cursor.
-- Parameters: 1 attachment · 2 entity numbers (bigint[]) · 3 versions (bigint[]) · 4 attachment
-- Reads: predecessor, a handful of rows · Writes: gate (insert) · Locks: the new rows
insert into ${schema}.gate (attachment, entity_no, version)
select ?, n.entity_no, n.version
  from unnest(?::bigint[], ?::bigint[]) n (entity_no, version)
 where exists (select from ${schema}.predecessor p where p.before = ?)
on conflict do nothing
