-- Counts a stream's attached children. MUST follow lock-stream.sql as a separate statement, so that its snapshot includes every
-- child attached before the lock was granted.
-- Parameters: 1 stream
-- Reads: attachment (small) · Locks: nothing · Index: none needed
select count(*) from ${schema}.attachment a where a.stream = ? and a.detached_at is null
