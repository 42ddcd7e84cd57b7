-- Deletes and returns the next unlocked jobs. The caller commits after it has handled them.
delete from job where id = any (array(select id from job order by id limit 100 for update skip locked)) returning id, payload
