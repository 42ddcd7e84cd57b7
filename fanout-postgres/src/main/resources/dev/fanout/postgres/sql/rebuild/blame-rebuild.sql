-- Stores why a rebuild does not get on, or what a drill has found. MUST be followed by demand-lease.sql.
-- Parameters: 1 text · 2 rebuild
-- Writes: rebuild · Locks: that row
update ${schema}.rebuild r set cause = ? where r.no = ?
