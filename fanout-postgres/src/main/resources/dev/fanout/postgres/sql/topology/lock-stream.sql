-- Locks a stream until the transaction ends, which blocks attaching a child to it and deleting it. Appending, publishing and
-- delivery never take this lock.
-- Parameters: 1 stream name
-- Reads: stream · Locks: that row, without blocking foreign key references to it (an attachment that publishes there) · Index: stream_name_key
select s.no
  from ${schema}.stream s
 where s.name = ?
   for no key update
