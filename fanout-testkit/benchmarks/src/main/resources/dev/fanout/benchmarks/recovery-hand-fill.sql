-- Creates the table of failed jobs that an application would keep by hand.
-- Parameters: 1 payload · 2 rows
create table if not exists failed (id bigint primary key, version bigint not null, payload text not null);
insert into failed select n, 1, ? from generate_series(1, ?::integer) n
