-- What a child has set aside as new, and the copy that takes its place has set aside too, comes as new when it comes again: nobody has seen to
-- what is done once for each event. What was a replay to the child is one to the copy.
-- MUST come after both have stopped, and before remove-copy.sql, in its transaction.
-- Parameters: 1 rebuild
-- Reads: rebuild, attachment; parked_event of both · Writes: parked_event · Locks: those rows · Index: parked_event_pkey
update ${schema}.parked_event p
   set replayed = false
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
 where r.no = ? and p.attachment = r.attachment and p.replayed
   and exists (select from ${schema}.parked_event o
                where o.attachment = a.no and o.entity_no = p.entity_no and o.version = p.version and not o.replayed offset 0)
