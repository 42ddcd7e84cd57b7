-- Returns a row if a child has parked events whose handlers may schedule or cancel timers.
-- Parameters: 1 child
-- Reads: attachment; parked_event by a range of the primary key · Locks: nothing · Index: attachment_child_key
select a.no
  from ${schema}.attachment a
 where a.child = ? and a.detached_at is null and exists (
${include:parked-timer-calls}
       offset 0)
