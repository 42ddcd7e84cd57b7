-- Deletes a reported problem.
-- Parameters: 1 kind · 2 subject
-- Writes: problem by primary key · Locks: that row
delete from ${schema}.problem p where p.kind = ? and p.subject = ?
