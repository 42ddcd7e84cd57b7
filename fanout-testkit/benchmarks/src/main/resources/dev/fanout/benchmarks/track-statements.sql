-- Makes new sessions of the current database count the statements that their clients send.
create extension pg_stat_statements;
do $$ begin execute format('alter database %I set pg_stat_statements.track = top', current_database()); end $$
