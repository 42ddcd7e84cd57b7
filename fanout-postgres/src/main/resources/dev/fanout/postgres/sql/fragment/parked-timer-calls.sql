-- Selects a child's parked first deliveries, unless the child is self-gated or no timer was ever scheduled. A rebuild would
-- replay them, and a replay neither schedules nor cancels. Vacuum does not truncate the table, so its size also shows fired,
-- cancelled and rolled-back timers.
-- Expects: attachment a
select from ${schema}.parked_event p
 where p.attachment = a.no and not p.replayed and a.kind <> 'SELF_GATED' and pg_catalog.pg_relation_size('${schema}.timer') > 0
