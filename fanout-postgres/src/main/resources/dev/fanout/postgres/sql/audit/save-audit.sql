-- Stores an audit's checkpoint. Times are in microseconds.
-- Parameters: the columns in the order below, then the name
-- Writes: audit_run by primary key · Locks: that row, which keeps the audit from being removed until the commit
update ${schema}.audit_run
   set seen_at = pg_catalog.clock_timestamp(), shadow = ?, repairable = ?, state = ?,
       max_age = ?::bigint * interval '1 microsecond',
       error = ?, repair_refusal = ?, limitations = ?, repaired = ?, pass = ?, epoch = ?,
       started_at = timestamptz 'epoch' + ?::bigint * interval '1 microsecond',
       phase = ?, position = ?, checked = ?, skipped = ?, repaired_in_pass = ?, unlisted = ?::bigint[], last_unlisted = ?::bigint[],
       last_pass = nullif(?::bigint, 0),
       last_pass_started_at = timestamptz 'epoch' + nullif(?::bigint, -1) * interval '1 microsecond',
       last_pass_completed_at = timestamptz 'epoch' + nullif(?::bigint, -1) * interval '1 microsecond',
       last_pass_checked = nullif(?::bigint, -1), last_pass_skipped = nullif(?::bigint, -1)
 where name = ?
