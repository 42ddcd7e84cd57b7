-- Reads the children whose derived store was emptied (without a cause), and the blue/green rebuilds that do not switch (with one).
-- Parameters: none
-- Reads: attachment, rebuild (both small) · Locks: nothing · Index: none needed
select a.child, null::text as cause, null::text as blocked_by
  from ${schema}.attachment a
 where a.store_emptied and a.store_epoch = a.epoch and a.detached_at is null
union all
select r.child, r.cause, r.blocked_by from ${schema}.rebuild r where r.form = 'BESIDE' and r.state = 'FILLING' and r.cause is not null
