-- Schedules the serving generation for dropping. The new generation replaces it in the same transaction.
-- Parameters: 1 rebuild
-- Reads: attachment · Writes: rebuild · Locks: that row
-- Returns a row if the rebuild was backfilling.
update ${schema}.rebuild r
   set state = 'DROPPING', cause = null,
       generation = (select a.generation from ${schema}.attachment a where a.child = r.child)
 where r.no = ? and r.state = 'FILLING'
returning r.no
