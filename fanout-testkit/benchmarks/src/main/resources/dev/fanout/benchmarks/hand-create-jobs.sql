-- The table of the hand-written job queue.
create table if not exists hand.job (
    id bigint generated always as identity primary key,
    instance bigint not null,
    version bigint not null,
    entity text not null)
