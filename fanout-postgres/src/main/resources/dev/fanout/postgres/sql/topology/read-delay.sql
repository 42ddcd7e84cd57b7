-- Reads an attached child's delay, and the declared delay that an operator has overridden (see set-delay.sql), in microseconds.
-- Parameters: 1 child
-- Reads: attachment by attachment_child_key · Locks: nothing
select (extract(epoch from a.delay) * 1000000)::bigint, (a.declared ->> 'replacedDelay')::bigint
  from ${schema}.attachment a
 where a.child = ? and a.detached_at is null
