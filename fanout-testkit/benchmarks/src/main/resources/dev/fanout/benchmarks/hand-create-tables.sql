-- The tables of the hand-written outbox. The entity and its version are in the application's own table.
create schema if not exists hand;
create table if not exists hand.event (
    version bigint not null,
    occurred_at timestamptz not null default now(),
    entity text not null,
    type text not null,
    payload jsonb not null,
    primary key (entity, version));
create table if not exists hand.outbox (
    id bigint generated always as identity primary key,
    version bigint not null,
    entity text not null);
