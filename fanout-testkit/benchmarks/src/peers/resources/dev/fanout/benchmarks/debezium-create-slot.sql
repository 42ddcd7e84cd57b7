-- Creates the replication slot, which retains every change from now on.
-- Parameters: 1 slot
select pg_create_logical_replication_slot(?, 'pgoutput')
