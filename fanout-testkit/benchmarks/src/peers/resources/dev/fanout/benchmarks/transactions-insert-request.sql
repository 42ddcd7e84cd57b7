-- The work of a request.
insert into request values (?)
