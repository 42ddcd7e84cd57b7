-- Records the filter that rejects a held item. The mark lapses with the item's next claim.
-- Writes: queue_held by primary key · Locks: that row
update ${schema}.queue_held h
   set rejected_by = :filter, rejected_attempt = h.attempts
 where h.instance = :instance and h.no = :item and h.attempts = :attempt
