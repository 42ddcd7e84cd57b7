-- The table of the hand-written queue in the group jobs.
create table job (id bigint primary key, payload jsonb not null)
