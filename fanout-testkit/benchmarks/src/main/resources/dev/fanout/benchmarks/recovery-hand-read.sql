-- Reads one job.
select version, payload from failed where id = 7
