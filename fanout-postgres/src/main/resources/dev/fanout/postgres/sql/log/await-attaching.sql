-- Waits for whoever is attaching a child to a stream, if prune-delivered.sql has anything to forget. A queue whose attachment is not committed
-- yet may begin at records that were removed since, and find them in a node's memory. After this, an attachment is either seen by the
-- pruning or has seen the removal. MUST be a transaction of its own: nobody is to wait for a removal.
-- Parameters: 1 stream · 2 partition · 3 the first position that may be kept
-- Reads: queue_delivered, one probe · Locks: the stream's row, shared, for a moment · Index: stream_pkey, queue_delivered_place
select from ${schema}.stream s
 where s.no = ?
   and exists (select from ${schema}.queue_delivered d where d.stream = s.no and d.partition = ? and d.position < ?)
   for share
