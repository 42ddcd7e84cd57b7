-- Counts what has been published.
select count(*) from fanout.log
