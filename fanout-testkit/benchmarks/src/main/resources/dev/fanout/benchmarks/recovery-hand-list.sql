-- Reads all jobs.
select id, version, payload from failed order by id
