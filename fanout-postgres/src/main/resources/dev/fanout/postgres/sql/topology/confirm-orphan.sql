-- Confirms that an attachment has ended or been deleted, and locks its row, if any, until the transaction ends. Attachment
-- numbers are never reused, so deletion is final. A row that another transaction has locked is not confirmed.
-- Parameters: 1 attachment · 2 attachment
-- Reads: attachment by primary key · Locks: that row, or nothing
-- Returns whether the attachment's rows may be deleted. Never confirms on a standby, which may lag.
with held as materialized (
    select a.detached_at from ${schema}.attachment a where a.no = ? for update skip locked
)
select not pg_catalog.pg_is_in_recovery()
       and case when exists (select from held)
               then exists (select from held where held.detached_at is not null)
               else not exists (select from ${schema}.attachment a where a.no = ?) end
