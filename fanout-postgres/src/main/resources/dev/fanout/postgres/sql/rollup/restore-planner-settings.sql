-- Restores what save-planner-settings.sql saved in this transaction. If a statement in between fails, the rollback restores it.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config(s.name, s.value, true)
  from rows from (pg_catalog.unnest(array['plan_cache_mode', 'enable_seqscan', 'enable_bitmapscan', 'jit']),
                  pg_catalog.unnest(pg_catalog.string_to_array(pg_catalog.current_setting('fanout.planner_settings', true), ','))) s (name, value)
 where s.value is not null
