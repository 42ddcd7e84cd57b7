-- Saves the settings that plan-by-index.sql changes, for statements that run in the application's transaction.
-- restore-planner-settings.sql follows in the same round trip.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('fanout.planner_settings',
                             pg_catalog.concat_ws(',', pg_catalog.current_setting('plan_cache_mode'),
                                                  pg_catalog.current_setting('enable_seqscan'),
                                                  pg_catalog.current_setting('enable_bitmapscan'),
                                                  pg_catalog.current_setting('jit')), true)
