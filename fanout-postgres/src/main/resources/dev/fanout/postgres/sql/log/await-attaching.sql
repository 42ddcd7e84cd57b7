-- Waits for transactions that are attaching a child to the stream, if prune-delivered.sql has rows to remove. A queue
-- whose attachment is uncommitted may start at records that were removed meanwhile and still find them in a node's
-- cache. After this statement, either the pruning sees the attachment or the attachment sees the removal. MUST run in
-- its own transaction, so that attaching never waits for a removal.
-- Parameters: 1 stream · 2 partition · 3 the first position that may be kept
-- Reads: queue_delivered, one probe · Locks: the stream's row, shared, briefly · Index: stream_pkey,
--   queue_delivered_place
select from ${schema}.stream s
 where s.no = ?
   and exists (select from ${schema}.queue_delivered d where d.stream = s.no and d.partition = ? and d.position < ?)
   for share
