-- Returns a row if a child has parked events whose handlers may schedule or cancel timers: first deliveries, unless the child is
-- self-gated or no timer was ever scheduled. Vacuum does not truncate the table, so its size also shows fired, cancelled and
-- rolled-back timers.
-- Parameters: 1 child
-- Reads: attachment; parked_event by a range of the primary key · Locks: nothing · Index: attachment_child_key
select a.no
  from ${schema}.attachment a
 where a.child = ? and a.detached_at is null and a.kind <> 'SELF_GATED' and pg_catalog.pg_relation_size('${schema}.timer') > 0
   and exists (select from ${schema}.parked_event p where p.attachment = a.no and not p.replayed offset 0)
