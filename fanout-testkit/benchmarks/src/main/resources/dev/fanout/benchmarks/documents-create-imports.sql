-- The tables of the large transactions. Each has a twin that gets no triggers.
create table batch (id bigint primary key, price int not null);
create table plain_batch (like batch including all);
create table partitioned (like batch including all) partition by hash (id);
create table plain_partitioned (like batch including all) partition by hash (id);
create table partitioned_0 partition of partitioned for values with (modulus 2, remainder 0);
create table partitioned_1 partition of partitioned for values with (modulus 2, remainder 1);
create table plain_partitioned_0 partition of plain_partitioned for values with (modulus 2, remainder 0);
create table plain_partitioned_1 partition of plain_partitioned for values with (modulus 2, remainder 1);
create view batch_search as select id, jsonb_build_object('price', price) as document from batch;
create view partitioned_search as select id, jsonb_build_object('price', price) as document from partitioned
