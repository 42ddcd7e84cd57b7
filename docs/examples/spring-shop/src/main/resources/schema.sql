-- The shop's tables. fanout creates its own, in the schema "fanout".

create table if not exists orders (id text primary key, email text not null);
create table if not exists stock (item text primary key, reserved bigint not null);
create table if not exists invoice (order_id text primary key, body text not null);
create table if not exists sale (item text primary key, orders bigint not null);
create table if not exists report (due_at timestamptz primary key, orders bigint not null);
create table if not exists export_line (export_id text, order_id text, email text not null, primary key (export_id, order_id));
