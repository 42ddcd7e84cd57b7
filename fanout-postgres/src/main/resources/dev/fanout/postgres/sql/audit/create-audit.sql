-- Stores an audit unless it exists.
-- Parameters: 1 name · 2 shadow · 3 the age at which it is overdue (milliseconds)
-- Writes: audit_run · Locks: that row
insert into ${schema}.audit_run (name, shadow, max_age) values (?, ?, ?::bigint * interval '1 millisecond')
on conflict (name) do nothing
