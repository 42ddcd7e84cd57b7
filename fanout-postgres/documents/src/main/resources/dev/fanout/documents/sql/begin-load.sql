-- Sets a savepoint and limits the time of a load. A shorter limit of the session stays. A lock wait ends first, and with another
-- SQLSTATE, so that it is not taken for a slow document. end-load.sql or undo-load.sql restores both settings.
-- Parameters: 1 milliseconds
savepoint fanout_load;
select set_config('fanout.statement_timeout', s.statement::text, true), set_config('fanout.lock_timeout', s.lock::text, true),
       set_config('statement_timeout', t.millis::text, true),
       set_config('lock_timeout', least(nullif(s.lock, 0), t.millis / 4 + 1)::text, true)
  from (select (extract(epoch from current_setting('statement_timeout')::interval) * 1000)::bigint,
               (extract(epoch from current_setting('lock_timeout')::interval) * 1000)::bigint offset 0) s (statement, lock),
       lateral (select least(nullif(s.statement, 0), ?::bigint, 2147483647)) t (millis)
