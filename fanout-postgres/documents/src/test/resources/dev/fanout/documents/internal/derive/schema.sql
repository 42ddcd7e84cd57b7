create extension citext;
create type color as enum ('red', 'blue');
create domain code as varchar(8) check (value <> '');
create table brand (id int primary key, code code, email citext, color color, uid uuid, name text collate "C", parent int);
create table product (id int primary key, brand_id bigint, code varchar(8), email citext, color color, uid uuid, name text,
                      brands int[], codes varchar[], data jsonb, price numeric, at timestamptz);
create table review (id int, product_id bigint not null, brand_id int, kind text, ref text, day date) partition by hash (id);
create table review_0 partition of review for values with (modulus 1, remainder 0);
create table band (low numeric, high numeric, span numrange);
create table note (product_id int);
create table memo () inherits (note);
create table "Odd ?""" ("a ?" int, "select" text);
create table item (tenant int, id int, primary key (tenant, id));
create table link (tenant int, item_id int, tag_id int);
create table tag (tenant int, id int, primary key (tenant, id));

insert into brand values (1, 'a', 'A@x', 'red', md5('1')::uuid, 'One', 2), (2, 'b', 'B@x', 'blue', md5('2')::uuid, 'Two', null);
insert into product values (1, 2, 'b', 'b@X', 'blue', md5('2')::uuid, 'two', '{2,null}', '{b}', '{"b": 2, "c": {"d": "b"}, "l": [2]}', 5, now()),
                           (2, 1, 'a', 'a@X', 'red', md5('1')::uuid, 'One', '{1,2}', '{a}', '{"a": 0, "b": " 1", "l": [1]}', 15, now());
insert into review values (1, 2, 2, 'p', '2'), (2, 1, 1, 'u', md5('1')), (3, 9000000000, null, 'x', '9000000000'), (2147483647, 1, 2, 'x', '1_');
update review set day = case id when 1 then date '2000-01-01' when 2 then '2000-01-03' else 'infinity' end;
insert into band values (0, 10, '[0,10)'), (10, 20, '[10,20)');
insert into note values (1);
insert into memo values (2);
insert into "Odd ?""" values (1, 'it''s ?\é1');
insert into item values (1, 1), (2, 1);
insert into link values (1, 1, 7), (2, 1, 7);
insert into tag values (1, 7), (2, 7);

create view branded as select p.id, b.name from product p join brand b on b.id = p.brand_id;
create materialized view frozen as select id, brand_id from product;
create function brand_count() returns bigint stable return (select count(*) from brand);
