-- Inserts a queue's row if its child is attached and the row does not exist.
-- Parameters: 1 child
-- Reads: attachment by attachment_child_key · Writes: queue · Locks: waits for an uncommitted row of the same name
insert into ${schema}.queue (name)
select a.child from ${schema}.attachment a
 where a.child = ? and a.kind = 'QUEUE' and a.detached_at is null
on conflict (name) do nothing
