-- Stores a child's problem of skipped timers in the caller's transaction, until it is resolved.
-- Writes: problem by primary key · Locks: only a new row, so that the child's partitions wait for each other at most once
insert into ${schema}.problem (kind, subject, severity, cause, remedy, expires_at, child, details)
values (:kind, :subject, :severity, :cause, :remedy, pg_catalog.clock_timestamp() + interval '100 years',
        nullif(:child::text, ''), nullif(pg_catalog.jsonb_build_object('remedy', :template::text), '{"remedy": ""}'))
on conflict (kind, subject) do nothing
