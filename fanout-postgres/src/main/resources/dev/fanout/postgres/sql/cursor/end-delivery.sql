-- Precedes the checkpoint or the gate of a transactional delivery, in the same round trip. Applies the planner settings of
-- begin-engine.sql. MUST NOT use fanout's schema or take a lock, because the server checks the rights of the projection's role.
-- Runs deferred triggers now, under the projection's settings and while DeadlockGuard watches their locks. Then undoes a SET ROLE.
-- Sets the idle timeout again, because the lease row is locked next and the projection may have changed it.
-- If the projection or a deferred trigger appended, the commit must be synchronous: otherwise a relay could deliver an event
-- that a crash then removes from the database. The backend's insert counter detects appends through any wrapper, by any Fanout
-- instance and in any schema, at no cost to the append. With track_counts off there is no counter, and every delivery
-- commits synchronously.
-- Reads: pg_class by name · Locks: nothing
set constraints all immediate;
select case when pg_catalog.current_setting('role') <> :role then pg_catalog.set_config('role', :role, false) end,
       case when pg_catalog.current_setting('synchronous_commit') = 'off'
             and (pg_catalog.current_setting('track_counts') = 'off' or :events_inserted <> ${include:events-inserted})
            then pg_catalog.set_config('synchronous_commit', :durable_level, true) end,
       pg_catalog.set_config('idle_in_transaction_session_timeout', :idle_timeout, true),
       pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
       pg_catalog.set_config('enable_seqscan', 'off', true),
       pg_catalog.set_config('enable_bitmapscan', 'off', true),
       pg_catalog.set_config('jit', 'off', true)
