-- Reads the instances that lag behind their queue's cursor.
-- Parameters: 1 attachment · 2 partition
-- Reads: queue_behind by primary key · Locks: nothing
select b.instance, b.position, b.state, b.change, b.attempts, b.cause
  from ${schema}.queue_behind b
 where b.attachment = ? and b.partition = ?
 order by b.instance
