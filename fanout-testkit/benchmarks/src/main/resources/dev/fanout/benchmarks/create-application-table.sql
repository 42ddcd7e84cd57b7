-- The application's own table, with one row per entity. Every contender updates it in each transaction that appends.
create table if not exists thing (id text primary key, changes bigint not null) with (fillfactor = 80);
insert into thing select 'e' || n, 0 from generate_series(0, 999) n on conflict do nothing
