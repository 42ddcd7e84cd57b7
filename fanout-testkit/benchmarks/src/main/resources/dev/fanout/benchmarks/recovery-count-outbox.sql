-- Counts the events that the relay has not published.
select count(*) as unmeasured from fanout.outbox
