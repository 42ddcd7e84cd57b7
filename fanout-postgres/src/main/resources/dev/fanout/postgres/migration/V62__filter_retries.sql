-- Retries the entities that are parked for a queue's instance for three days, like those of a projection.
--
-- Nodes of the previous release keep working. They never set the column, so an entity that only they have parked waits for an operator.

alter table ${schema}.queue_block
    add column automatic boolean not null default false; -- has been parked by a release that retries it
