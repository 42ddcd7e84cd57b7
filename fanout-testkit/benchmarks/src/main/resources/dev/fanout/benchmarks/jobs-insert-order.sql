-- Inserts the application's row.
-- Parameters: 1 id
insert into job_order (id) values (?)
