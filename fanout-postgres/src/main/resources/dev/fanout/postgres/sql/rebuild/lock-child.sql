-- Locks an attached child, and says whether it is being rebuilt.
-- Parameters: 1 child
-- Reads: attachment, rebuild · Locks: the attachment's row · Index: attachment_child_key, rebuild_child_key
-- Returns its number, whether it stands still, and of the rebuild that is under way the form and whether it was called off; null
-- where there is none.
select a.no, a.paused, r.form, r.cancelled
  from ${schema}.attachment a
  left join ${schema}.rebuild r on r.child = a.child and r.ended_at is null
 where a.child = ? and a.detached_at is null
   for update of a
