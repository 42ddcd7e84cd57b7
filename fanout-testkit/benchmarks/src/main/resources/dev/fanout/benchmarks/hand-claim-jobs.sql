-- Locks and reads the next jobs that nobody has. The limit MUST be QueueFigure.BATCH, or the comparison is unfair.
select j.id, n.id, e.version, e.type, e.payload, e.headers, e.occurred_at
 from (select id, event_seq from hand.job order by id limit 100
 for update skip locked) j
 join hand.event e on e.seq = j.event_seq join hand.entity n on n.no = e.entity_no
