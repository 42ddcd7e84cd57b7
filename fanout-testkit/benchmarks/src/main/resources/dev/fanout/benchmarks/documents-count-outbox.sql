-- Counts the events that are not yet published.
select count(*) from fanout.outbox
