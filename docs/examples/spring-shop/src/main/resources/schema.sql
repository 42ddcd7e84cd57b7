-- The shop's tables. fanout creates its own, in the schema "fanout".

create table if not exists orders (
    id       bigint generated always as identity primary key,
    customer varchar(100) not null,
    product  text not null,
    total    numeric(12, 2) not null,
    paid     boolean not null
);

create table if not exists customer_summary (
    customer text primary key,
    orders   integer not null,
    unpaid   numeric not null
);

create table if not exists reminder (
    order_id bigint primary key,
    customer text not null
);

create table if not exists credit_limit (
    customer text primary key,
    amount   numeric not null
);

create table if not exists invoice (
    order_id bigint primary key,
    total    numeric not null
);
