-- Reads the number that distinguishes this cluster from others. A standby has the number of its primary.
-- Parameters: none
-- Reads: the control file · Locks: nothing · Index: none needed
select c.system_identifier from pg_catalog.pg_control_system() c
