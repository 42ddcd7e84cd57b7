-- Inserts all rows in one statement. Parameters: 1 first id, 2 last id
insert into ${table} select n, 100 from generate_series(?::bigint, ?::bigint) n
