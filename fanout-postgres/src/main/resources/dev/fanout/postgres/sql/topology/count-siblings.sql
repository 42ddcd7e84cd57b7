-- Counts the attached children of the stream that a child consumes.
-- Parameters: 1 child
-- Reads: attachment, stream · Locks: nothing · Index: none needed
-- Returns the stream name and the count.
select s.name, (select count(*) from ${schema}.attachment o where o.stream = s.no and o.detached_at is null)
  from ${schema}.attachment a
  join ${schema}.stream s on s.no = a.stream
 where a.child = ?
