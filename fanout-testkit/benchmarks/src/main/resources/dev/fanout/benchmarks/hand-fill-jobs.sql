-- Writes a job of each new event for each instance.
-- Parameters: 1 instances · 2 the last event that is not new
insert into hand.job (instance, event_seq)
select i, e.seq from hand.event e cross join generate_series(1, ?::int) i where e.seq > ? order by e.seq, i
