-- Records the id of an attachment's derived store if its epoch has none, and otherwise marks the attachment if the id differs.
-- Parameters: 1 id · 2 attachment
-- Writes: attachment by primary key, only if the id is new or differs · Locks: that row
-- Returns whether the id differs; no row if it is the recorded one or the attachment has ended.
-- The conditions MUST read the updated row itself: they are then evaluated again after a concurrent node has recorded its id.
update ${schema}.attachment a
   set store_id = case when a.store_epoch = a.epoch then a.store_id else n.id end,
       last_store_id = n.id,
       store_epoch = a.epoch,
       store_emptied = (a.store_epoch = a.epoch) is true,
       needs_rebuild = a.needs_rebuild or (a.store_epoch = a.epoch) is true,
       missed = a.missed or (a.store_epoch = a.epoch) is true
  from (values (?::text)) n (id)
 where a.no = ? and a.detached_at is null and (a.store_epoch is distinct from a.epoch or a.store_id <> n.id)
returning a.store_emptied
