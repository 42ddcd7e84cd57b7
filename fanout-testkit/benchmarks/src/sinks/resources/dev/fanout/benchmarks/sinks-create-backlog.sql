-- The table that the plain loops read. It holds a copy of each event.
create table backlog (
    n bigint generated always as identity primary key,
    entity_id text not null,
    version bigint not null,
    payload text not null,
    event_id uuid not null,
    occurred_at timestamptz not null
)
