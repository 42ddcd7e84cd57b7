-- The read model of the part tenants, and the outbox of its hand-written loop.
create table sale (id bigint primary key, tenant text not null);
create table sale_outbox (id bigint primary key, tenant text not null, payload jsonb not null)
