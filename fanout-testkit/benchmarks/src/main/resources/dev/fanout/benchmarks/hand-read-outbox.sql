-- Reads the next batch of the outbox, with its events. The limit MUST be HandLoop.BATCH.
select o.id, n.id, e.version, e.type, e.payload, e.headers, e.occurred_at
 from hand.outbox o join hand.event e on e.seq = o.event_seq join hand.entity n on n.no = e.entity_no
 order by o.id limit 1000
