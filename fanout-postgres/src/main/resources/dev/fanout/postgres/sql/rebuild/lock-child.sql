-- Locks an attached child and reads its rebuild status.
-- Parameters: 1 child
-- Reads: attachment, rebuild · Locks: the attachment's row · Index: attachment_child_key, rebuild_child_key
-- Returns the attachment number, whether the child is paused, the running rebuild's form and cancelled flag (null if none), and the epoch.
select a.no, a.paused, r.form, r.cancelled, a.epoch
  from ${schema}.attachment a
  left join ${schema}.rebuild r on r.child = a.child and r.ended_at is null
 where a.child = ? and a.detached_at is null
   for update of a
