-- The application's table in the group jobs. Each transaction inserts one row beside its job.
create table job_order (id bigint primary key, placed_at timestamptz not null default now())
