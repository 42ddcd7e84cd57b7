-- Plans the rest of the transaction by index, without JIT, and for the current table sizes. PlannerSettingsProxy sends it in front of every
-- statement that does not choose its own settings. Frequent statements use plan-by-index.sql instead, which reuses one plan.
-- JIT must be off: a table that can only be scanned gets a huge cost from enable_seqscan.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('plan_cache_mode', 'force_custom_plan', true),
       pg_catalog.set_config('enable_seqscan', 'off', true),
       pg_catalog.set_config('enable_bitmapscan', 'off', true),
       pg_catalog.set_config('jit', 'off', true)
