-- Turns off Memoize for the rest of the transaction. An audit probes each entity once, so the cache would copy each event in vain.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('enable_memoize', 'off', true)
