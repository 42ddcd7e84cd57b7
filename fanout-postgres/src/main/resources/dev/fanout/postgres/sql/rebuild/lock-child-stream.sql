-- Locks the stream that a child consumes, as lock-stream.sql does. The lock order is stream, attachment, leases.
-- Parameters: 1 child
-- Reads: attachment, stream · Locks: the stream's row · Index: attachment_child_key, stream_pkey
select s.name
  from ${schema}.stream s
 where s.no = (select a.stream from ${schema}.attachment a where a.child = ? and a.detached_at is null)
   for no key update
