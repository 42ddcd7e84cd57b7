-- The tables of the hand-written outbox.
create schema if not exists hand;
create table if not exists hand.entity (
    no bigint generated always as identity primary key,
    version bigint not null,
    tenant text not null, type text not null, id text not null,
    unique (tenant, type, id)) with (fillfactor = 80);
create table if not exists hand.event (
    seq bigint generated always as identity primary key,
    entity_no bigint not null,
    version bigint not null,
    occurred_at timestamptz not null default clock_timestamp(),
    id uuid not null,
    type text not null,
    payload jsonb not null,
    headers jsonb,
    unique (entity_no, version));
create table if not exists hand.outbox (
    id bigint generated always as identity primary key,
    event_seq bigint not null,
    stream integer not null,
    partition integer not null);
