-- Accepts a child's reported late start. Nodes keep reporting it, and read-problems.sql hides it until the child is attached again.
-- Parameters: 1 kind · 2 child
-- Reads: problem by primary key · Writes: attachment by attachment_child_key · Locks: that row
update ${schema}.attachment a
   set start_accepted_at = pg_catalog.clock_timestamp()
  from ${schema}.problem p
 where p.kind = ? and p.subject = ? and a.child = p.subject
