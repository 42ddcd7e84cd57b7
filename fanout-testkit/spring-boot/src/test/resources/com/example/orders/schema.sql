create table orders (id text primary key, customer text not null);
create table order_view (id text primary key, customer text not null);
