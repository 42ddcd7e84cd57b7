-- Stores a problem in place of one with the same kind and subject.
-- Advice is stored as a warning with a mark in details. That is a stored format, which the previous release also reads and writes.
-- Writes: problem by primary key · Locks: that row
insert into ${schema}.problem (kind, subject, severity, cause, remedy, expires_at, child, details)
values (:kind, :subject, pg_catalog.replace(:severity::text, 'ADVICE', 'WARNING'), :cause, :remedy, pg_catalog.clock_timestamp() + :valid_millis::bigint * interval '1 millisecond',
        nullif(:child::text, ''),
        nullif(pg_catalog.jsonb_strip_nulls(pg_catalog.jsonb_build_object(
            'remedy', nullif(:template::text, ''), 'advice', nullif(:severity::text = 'ADVICE', false))), '{}'))
on conflict (kind, subject) do update
   set severity = excluded.severity, cause = excluded.cause, remedy = excluded.remedy, expires_at = excluded.expires_at,
       child = excluded.child, details = excluded.details
