-- Takes the next 100 jobs.
delete from failed where id = any (array(select id from failed order by id limit 100 for update skip locked)) returning payload
