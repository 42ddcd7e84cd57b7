-- The tables of generated queries. All have the same columns, so any two can be joined. Tables.java has their values.
create collation ignore_case (provider = icu, locale = '@colStrength=secondary', deterministic = false);
create domain reference as int;
create type color as enum ('red', 'green', 'blue', 'black', 'white');

create table a (
    row_no int, dropped int, id int not null, org int not null, x int, y bigint, v int, "Odd ?:name" reference,
    amount numeric, code text, label varchar(5) collate ignore_case, padded char(3), color color, kind text, ref text,
    big bigint, ids int[], codes text[], span int4range, at timestamptz, day date, meta jsonb);
alter table a drop column dropped;
create table b (like a, primary key (id));
create table c (like a, primary key (id));
create table d (like a, primary key (org, id));
create table e (like a, primary key (org, id));
create table f (like a);
create table g (like a) partition by list (org);
create table g_1 partition of g for values in (1);
create table g_other partition of g default;
alter table a add primary key (id);

create materialized view frozen as select i id, i % 2 + 1 org, 9 - i x, i::bigint y, i v from generate_series(1, 8) i;

create function mirror(n bigint) returns bigint immutable strict return 9 - n;
create function or_one(n bigint) returns bigint immutable return coalesce(n, 1);
create function shifted(n bigint) returns bigint stable strict return n + (current_setting('TimeZone') <> 'UTC')::int;
create function total_of_a(n bigint) returns int stable return (select sum(v) from a where x = n);
create function same(l bigint, r bigint) returns boolean immutable return l is not distinct from r;
create operator === (leftarg = bigint, rightarg = bigint, function = same);
