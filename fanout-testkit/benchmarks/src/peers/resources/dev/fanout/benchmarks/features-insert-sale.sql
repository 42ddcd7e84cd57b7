-- Applies one event to the read model.
-- Parameters: 1 id · 2 tenant
insert into sale values (?, ?)
