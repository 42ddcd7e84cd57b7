-- Returns a row if a child that uses timers has parked first deliveries.
-- Parameters: 1 child
-- Reads: attachment (small); timer_caller and parked_event by ranges of their primary keys · Locks: nothing · Index: attachment_child_key
select a.no
  from ${schema}.attachment a
 where a.child = ? and a.detached_at is null and ${include:uses-timers a}
   and exists (select from ${schema}.parked_event p where p.attachment = a.no and not p.replayed offset 0)
