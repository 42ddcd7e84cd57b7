-- The application's schema. It has no foreign keys, so writers of different rows have no reason to wait for each other.
alter default privileges grant select on tables to shop_node;
alter default privileges grant select, insert, update, delete on tables to shop_writer;

create type condition as enum ('new', 'used', 'broken');
create type dimensions as (width int, height int);
create table brand (id int primary key, name text);
create table product (
    id int primary key,
    name text,
    brand_id int,
    price numeric default 10.25,
    weight int default 1,
    -- Virtual where the server supports that.
    grams int generated always as (weight * 1000) ${stored},
    condition condition default 'new',
    box dimensions,
    note text default 'none',
    views int default 0);
create index on product (brand_id);
create table stock (id int primary key, product_id int, amount int);
create index on stock (product_id);
create table review (id int primary key, product_id int, stars int) partition by range (id);
create table review_archive partition of review for values from (-100) to (0);
create table review_current partition of review for values from (0) to (maxvalue);
create index on review (product_id);
create view rating as select product_id, sum(stars) as stars from review group by product_id;
create function label(text) returns text language sql immutable return upper($1);

insert into brand select i, 'brand ' || i from generate_series(0, 15) i;
insert into product (id, name, brand_id, box)
select i, 'product ' || i, i % 16, row(1, 2)::dimensions from generate_series(0, 79) i;
insert into stock select i, i, 5 from generate_series(0, 79) i;
insert into review select i, abs(i), 3 from generate_series(-40, 79) i;
