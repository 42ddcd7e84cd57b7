-- Stores a child's retry schedule, if it has changed.
-- Writes: attachment by primary key · Locks: that row, if it changes
update ${schema}.attachment a
   set retry_schedule = :micros::bigint[]
 where a.no = :attachment and a.retry_schedule is distinct from :micros::bigint[]
