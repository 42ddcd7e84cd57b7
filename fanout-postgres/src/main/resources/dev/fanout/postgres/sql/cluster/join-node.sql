-- Adds a node. Its number is never used again.
-- Parameters: 1 name, 2 the length of its lease (milliseconds), 3 children that it can run (text[]), 4 the last migration that it knows
-- Writes: node · Locks: the new row
-- Returns the number and the time.
insert into ${schema}.node (name, lease_length, children, schema_version)
values (?, ? * interval '1 millisecond', ?, ?)
returning id, joined_at
