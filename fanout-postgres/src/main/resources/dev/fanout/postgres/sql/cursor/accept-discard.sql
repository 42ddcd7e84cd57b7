-- Accepts a request to give up an event. Returns no row if the request is gone or the lease is stale.
-- Writes: event_discard by primary key · Locks: that row, and the lease FOR SHARE, so that the next owner reads the result
update ${schema}.event_discard
   set accepted = true
 where attachment = :attachment and epoch = :epoch and entity_no = :entity and version = :version
   and exists (select from ${schema}.lease l where l.resource = :resource and l.node = :node and l.token = :token for share)
returning true
