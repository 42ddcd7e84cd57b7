-- Locks and reads the next jobs that nobody has. The limit MUST be QueueFigure.BATCH, or the comparison is unfair.
select j.id, j.entity, j.version, e.type, e.payload
 from (select id, entity, version from hand.job order by id limit 100
 for update skip locked) j
 join hand.event e using (entity, version)
