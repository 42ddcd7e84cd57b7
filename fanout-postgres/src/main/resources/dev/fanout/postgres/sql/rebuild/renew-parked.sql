-- Clears the replay flag of a new generation's parked events that the child had parked as first deliveries, because their side
-- effects have not run. Events that were replays for the child remain replays.
-- MUST run after both have stopped, and before remove-generation.sql in the same transaction.
-- Parameters: 1 rebuild
-- Reads: rebuild, attachment; parked_event of both · Writes: parked_event · Locks: those rows · Index: parked_event_pkey
update ${schema}.parked_event p
   set replayed = false
  from ${schema}.rebuild r
  join ${schema}.attachment a on a.child = r.child
 where r.no = ? and p.attachment = r.attachment and p.replayed
   and exists (select from ${schema}.parked_event o
                where o.attachment = a.no and o.entity_no = p.entity_no and o.version = p.version and not o.replayed offset 0)
