-- Precedes the checkpoint of a transactional delivery, in the same round trip. Applies the planner settings of
-- begin-engine.sql, and checks the marker of begin-delivery.sql.
-- Runs deferred triggers now, under the projection's settings and while DeadlockGuard watches their locks. Then undoes a SET ROLE.
-- Fails with FO005 if the marker is gone: the projection ran COMMIT or ROLLBACK as SQL, so its effects and the cursor
-- would not commit together. Every savepoint that a projection can set is newer than the marker.
-- Sets the idle timeout again, because the lease row is locked from here on and the projection may have changed it.
-- If the projection or a deferred trigger appended, the commit must be synchronous: otherwise a relay could deliver an event
-- that a crash then removes from the database. The backend's insert counter detects appends through any wrapper, by any Fanout
-- instance and in any schema, at no cost to the append. With track_counts off there is no counter, and every delivery
-- commits synchronously. The level is the session's, or 'on'.
-- Parameters: 1 whether a callback can act on the commit, which must then be synchronous too · 2 idle timeout, with its unit (StoreContext.idleTimeout)
-- Reads: pg_class by name · Locks: nothing
set constraints all immediate;
select case when pg_catalog.current_setting('synchronous_commit') = 'off'
             and (?::boolean
                  or not pg_catalog.current_setting('track_counts')::boolean
                  or pg_catalog.current_setting('fanout.events_inserted', true)
                     <> (select coalesce(sum(pg_catalog.pg_stat_get_xact_tuples_inserted(c.oid)), 0)::text
                           from pg_catalog.pg_class c where c.relname = 'event' and c.relkind = 'r'))
            then pg_catalog.set_config('synchronous_commit',
                     coalesce(nullif(pg_catalog.current_setting('fanout.synchronous_commit', true), 'off'), 'on'), true)
       end;
select pg_catalog.set_config('role', r.name, false)
  from pg_catalog.current_setting('fanout.role', true) r (name)
 where r.name not in ('', pg_catalog.current_setting('role'));
select ${schema}.demand(pg_catalog.current_setting('fanout.delivery', true) = 'begun',
                        'FO005', 'not the transaction that the delivery began'),
       pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true),
       pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
       pg_catalog.set_config('enable_seqscan', 'off', true),
       pg_catalog.set_config('enable_bitmapscan', 'off', true),
       pg_catalog.set_config('jit', 'off', true)
