-- Writes a job of each new event for each instance.
-- Parameters: 1 instances · 2 the last outbox row that is not new
insert into hand.job (instance, entity, version)
select i, o.entity, o.version
  from hand.outbox o cross join generate_series(1, ?::int) i where o.id > ? order by o.id, i
