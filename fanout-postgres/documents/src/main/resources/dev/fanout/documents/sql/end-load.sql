-- Restores the settings that begin-load.sql has changed.
select set_config('statement_timeout', current_setting('fanout.statement_timeout'), true),
       set_config('lock_timeout', current_setting('fanout.lock_timeout'), true)
