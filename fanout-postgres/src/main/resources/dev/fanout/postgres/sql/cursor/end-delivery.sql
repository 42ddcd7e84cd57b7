-- Goes before the step that ends a transactional delivery, in the same round trip: plans the rest by index, once, as begin-engine.sql
-- does from its start, and demands that this is still the transaction that the delivery began (begin-delivery.sql set a mark in it).
-- FO005 where it is not: the projection sent COMMIT or ROLLBACK as SQL, and its effects would be there without the cursor, or lost while
-- the cursor moved on. No savepoint that a projection can set is older than the mark.
-- The idle timeout is set again: from here on the lease's row is locked, and the projection may have set another.
-- If the projection appended, the commit must be synchronous: otherwise a relay could deliver an event that a crash then removes from the
-- database. The backend's insert counter detects appends through any wrapper, by any Fanout instance and in any schema, at no cost to
-- the append. With track_counts off there is no counter, and every delivery commits synchronously. The level is the session's, or 'on'.
-- Parameters: 1 idle timeout, with its unit (Database.idleTimeout)
-- Reads: pg_class by name · Locks: nothing
select ${schema}.demand(pg_catalog.current_setting('fanout.delivery', true) = 'begun',
                        'FO005', 'not the transaction that the delivery began'),
       pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true),
       case when pg_catalog.current_setting('synchronous_commit') = 'off'
             and (not pg_catalog.current_setting('track_counts')::boolean
                  or pg_catalog.current_setting('fanout.events_inserted', true)
                     <> (select coalesce(sum(pg_catalog.pg_stat_get_xact_tuples_inserted(c.oid)), 0)::text
                           from pg_catalog.pg_class c where c.relname = 'event' and c.relkind = 'r'))
            then pg_catalog.set_config('synchronous_commit',
                     coalesce(nullif(pg_catalog.current_setting('fanout.synchronous_commit', true), 'off'), 'on'), true)
       end,
       pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
       pg_catalog.set_config('enable_seqscan', 'off', true),
       pg_catalog.set_config('enable_bitmapscan', 'off', true),
       pg_catalog.set_config('jit', 'off', true)
