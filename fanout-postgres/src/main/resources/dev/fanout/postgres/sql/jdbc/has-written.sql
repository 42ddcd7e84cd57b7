-- Returns whether the open transaction has written or locked a row. One row.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.pg_current_xact_id_if_assigned() is not null
