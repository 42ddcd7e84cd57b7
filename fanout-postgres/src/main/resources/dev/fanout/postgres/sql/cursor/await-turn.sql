-- Queues for the lock that try-turn.sql did not get, for between half of the limit and all of it. The time is random, so that
-- during long calls every process has the same chance to be first in the queue.
-- Catches the timeout, and a shorter statement_timeout, so that the server logs no error.
-- Parameters: 1 the limit in milliseconds
-- Reads: nothing · Locks: the child's advisory lock, until the transaction ends
select pg_catalog.set_config('fanout.turn_wait', pg_catalog.ceil(?::bigint * (1 + pg_catalog.random()) / 2)::text, true);
do $$
declare
    v_timeout text = pg_catalog.current_setting('lock_timeout');
begin
    perform pg_catalog.set_config('lock_timeout', pg_catalog.current_setting('fanout.turn_wait', true), true);
    perform pg_catalog.pg_advisory_xact_lock(1718908021, pg_catalog.current_setting('fanout.turn', true)::integer);
    perform pg_catalog.set_config('lock_timeout', v_timeout, true);
exception when lock_not_available or query_canceled then
    null;
end
$$
