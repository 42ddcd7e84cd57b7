-- Inserts one row of a JDBC batch. Parameters: 1 id
insert into ${table} values (?, 100)
