-- Fills the table of failed jobs.
-- Parameters: 1 payload · 2 rows
insert into failed select n, 1, ? from generate_series(1, ?::integer) n
