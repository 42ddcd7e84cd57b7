-- The entities without events, if each entity was given one event.
select (select count(*) from fanout.entity) - (select count(*) from fanout.event)
