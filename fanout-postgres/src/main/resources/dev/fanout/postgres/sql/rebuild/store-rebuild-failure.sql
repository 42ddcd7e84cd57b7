-- Stores the failure that stalls a rebuild, or a drill's findings. MUST be followed by assert-lease.sql.
-- Parameters: 1 text · 2 rebuild
-- Writes: rebuild · Locks: that row
update ${schema}.rebuild r set cause = ? where r.no = ?
