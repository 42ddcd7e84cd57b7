-- Locks a queue, so that the changes of its instances become visible in the order of their numbers.
-- Parameters: 1 child
-- Reads: attachment by attachment_child_key · Locks: the queue's row, to the end of the transaction · Index: queue_name_key
-- Returns nothing where no queue of the name is attached.
select q.no, a.no, a.stream
  from ${schema}.queue q
  join ${schema}.attachment a on a.child = q.name and a.kind = 'QUEUE' and a.detached_at is null
 where q.name = ?
   for no key update of q
