-- Sets the delay of an attached child. Records that were already delivered are unaffected.
-- Parameters: 1 child · 2 delay in microseconds · 3 child · 4 delay in microseconds
-- Reads: stream by primary key · Writes: attachment · Locks: the stream's row as lock-stream.sql does, then the attachment's · Index: attachment_child_key
-- Returns, if the delay changed, the stream name and retention in microseconds, so that the caller can check the minimum
--   retention. MUST lock the stream first, as a retention change does, or each could validate against a value that the other is
--   replacing.
with s as materialized (
  select s.no, s.name, s.retention
    from ${schema}.stream s
   where s.no = (select a.stream from ${schema}.attachment a where a.child = ? and a.detached_at is null)
     for no key update)
update ${schema}.attachment a
   set delay = ?::bigint * interval '1 microsecond'
  from s
 where a.stream = s.no and a.child = ? and a.detached_at is null and a.delay <> ?::bigint * interval '1 microsecond'
returning s.name, (extract(epoch from s.retention) * 1000000)::bigint
