-- Notifies schedulers of tenants whose events publish-numbered.sql published without a notification.
-- Parameters: 1 tenants text[]
-- Reads: nothing · Locks: nothing
select pg_catalog.pg_notify('fanout_work', t.tenant) from unnest(?::text[]) t (tenant)
