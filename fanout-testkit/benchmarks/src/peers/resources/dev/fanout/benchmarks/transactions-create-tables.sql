-- Creates the application's tables, the lease and the gates of the hand-written transaction, and the outbox of the loop.
create table effect (event bigint primary key);
create table request (first_event bigint primary key);
create table hand_lease (id int primary key, token bigint not null);
insert into hand_lease values (1, 1);
create table hand_gate (event bigint primary key);
create table hand_outbox (id bigint primary key, payload jsonb not null)
