-- Reads the number of bytes that the server has written to its WAL.
select (pg_current_wal_insert_lsn() - '0/0')::bigint
