-- Gives the transaction the projection's role again, which its deferred triggers need.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('role', pg_catalog.current_setting('fanout.projection_role'), true)
