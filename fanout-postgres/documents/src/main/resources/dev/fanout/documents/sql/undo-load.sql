-- Undoes begin-load.sql and all that followed it.
rollback to savepoint fanout_load; release savepoint fanout_load
