-- Follows a delivery that abort-delivery.sql has failed, in which the handler's own pg_advisory_unlock could not run.
-- Reads: nothing · Locks: releases the session's advisory locks
select pg_catalog.pg_advisory_unlock_all()
