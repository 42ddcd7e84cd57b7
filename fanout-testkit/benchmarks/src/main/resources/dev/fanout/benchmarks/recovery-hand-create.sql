-- Creates the table of failed jobs that an application would keep by hand.
create table if not exists failed (id bigint primary key, version bigint not null, payload text not null)
