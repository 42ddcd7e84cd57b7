-- The work of a handler.
insert into effect values (?)
