-- Stores a problem in place of one with the same kind and subject.
-- Parameters: 1 kind · 2 subject · 3 severity · 4 cause · 5 remedy · 6 milliseconds until it expires
-- Writes: problem by primary key · Locks: that row
insert into ${schema}.problem (kind, subject, severity, cause, remedy, expires_at)
values (?, ?, ?, ?, ?, pg_catalog.clock_timestamp() + ?::bigint * interval '1 millisecond')
on conflict (kind, subject) do update
   set severity = excluded.severity, cause = excluded.cause, remedy = excluded.remedy, expires_at = excluded.expires_at
