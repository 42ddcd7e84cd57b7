-- Counts the parked entities and the dead items.
select (select count(*) from fanout.parked_entity) + (select count(*) from fanout.queue_held where state = 'DEAD') as unmeasured
