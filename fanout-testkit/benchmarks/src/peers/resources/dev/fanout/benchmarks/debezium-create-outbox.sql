-- The outbox table that Debezium captures: the columns that its outbox pattern expects, and the entity's version.
create table if not exists outbox (
    id uuid primary key,
    aggregatetype text not null,
    aggregateid text not null,
    version bigint not null,
    type text not null,
    payload jsonb not null)
