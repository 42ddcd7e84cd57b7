-- Returns a row if a connection is streaming from the slot.
-- Parameters: 1 slot
select 1 from pg_replication_slots where slot_name = ? and active
