-- The read model of the group tables: one row per purchase, with three indexes.
create table purchase (id bigint primary key, customer bigint not null, cents bigint not null, note text not null);
create index on purchase (customer);
create index on purchase (cents)
