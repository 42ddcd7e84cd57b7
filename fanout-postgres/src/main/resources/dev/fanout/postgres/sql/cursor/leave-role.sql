-- Returns to the role with which the delivery began, in case the projection has set another. resume-role.sql undoes this.
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('fanout.projection_role', pg_catalog.current_setting('role'), true),
       pg_catalog.set_config('role', :role, true)
