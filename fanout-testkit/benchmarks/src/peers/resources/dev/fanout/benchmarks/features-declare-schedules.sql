-- Stores schedules that are due in a year, unless they exist.
-- Parameters: 1 schedules
insert into schedule select 's' || n, now() + interval '1 year' from generate_series(1, ?) n on conflict do nothing
