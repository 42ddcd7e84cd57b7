-- Returns whether the session may have state that its request needs, or that the pool must not hand to the next borrower.
-- No catalog lists a custom setting such as app.tenant, so any policy of the database stands for one.
-- Then returns the search_path if the session has set it, which the pool may have done itself.
-- Parameters: none
-- Reads: catalogs · Locks: nothing · Index: none needed
select exists (select from pg_catalog.pg_policy)
    or pg_catalog.current_setting('role') <> 'none'
    or exists (select from pg_catalog.pg_stat_get_activity(pg_catalog.pg_backend_pid()) login
                where pg_catalog.pg_get_userbyid(login.usesysid) <> session_user)
    or exists (select from pg_catalog.pg_locks where pid = pg_catalog.pg_backend_pid() and locktype = 'advisory'),
       (select setting from pg_catalog.pg_settings where name = 'search_path' and source = 'session')
