-- Sets a stream's history policy.
-- Parameters: 1 policy · 2 stream number
-- Writes: stream by primary key · Locks: that row
update ${schema}.stream s set history = ? where s.no = ?
