-- The table of the hand-written scheduler.
create table schedule (name text primary key, due_at timestamptz not null);
create index on schedule (due_at)
