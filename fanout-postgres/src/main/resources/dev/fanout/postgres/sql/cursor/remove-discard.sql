-- Refuses or withdraws a request to give up an event. Returns no row if it is accepted or gone.
-- Writes: event_discard by primary key · Locks: that row
delete from ${schema}.event_discard
 where attachment = :attachment and epoch = :epoch and entity_no = :entity and version = :version and not accepted
returning true
