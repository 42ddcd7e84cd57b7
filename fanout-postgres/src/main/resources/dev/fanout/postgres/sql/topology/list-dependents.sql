-- Lists a stream's attached children, and the child that publishes to it.
-- Parameters: 1 stream · 2 stream
-- Reads: attachment (small) · Locks: nothing · Index: none needed
select a.child, a.stream = ? and a.target is not null as is_stream
  from ${schema}.attachment a
 where ? in (a.stream, a.target) and a.detached_at is null
 order by a.child
