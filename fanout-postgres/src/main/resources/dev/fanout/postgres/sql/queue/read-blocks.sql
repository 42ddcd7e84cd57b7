-- Reads which entities of a partition are blocked for instances of a queue.
-- Parameters: 1 queue name · 2 partition
-- Reads: queue, queue_block by queue_block_place · Locks: nothing
select b.instance, b.entity_no, b.attempts, b.parked, b.cause, b.automatic and not b.parked
  from ${schema}.queue_block b
 where b.queue = (select q.no from ${schema}.queue q where q.name = ?) and b.partition = ?
 order by b.instance, b.entity_no
