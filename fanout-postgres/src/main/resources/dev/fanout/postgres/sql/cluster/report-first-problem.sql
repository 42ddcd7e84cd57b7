-- Stores a problem that never expires, unless one has the same kind and subject.
-- Writes: problem by primary key · Locks: that row
insert into ${schema}.problem (kind, subject, severity, cause, remedy, expires_at, child, details)
values (:kind, :subject, :severity, :cause, :remedy, pg_catalog.clock_timestamp() + interval '100 years',
        nullif(:child::text, ''), nullif(pg_catalog.jsonb_build_object('remedy', :template::text), '{"remedy": ""}'))
on conflict (kind, subject) do nothing
