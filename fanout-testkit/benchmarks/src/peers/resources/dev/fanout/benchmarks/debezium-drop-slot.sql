-- Drops the replication slot, which must be inactive.
-- Parameters: 1 slot
select pg_drop_replication_slot(?)
