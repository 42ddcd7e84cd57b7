-- Reads the next batch of the outbox, with its events. The limit MUST be HandLoop.BATCH.
select o.id, o.entity, o.version, e.type, e.payload
 from hand.outbox o join hand.event e using (entity, version)
 order by o.id limit 1000
