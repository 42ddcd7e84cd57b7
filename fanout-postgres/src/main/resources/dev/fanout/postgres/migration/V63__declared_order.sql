-- Stores whether a child declares an order across entities, and whether a failure holds its partition.
--
-- Nodes of the previous release keep working. They ignore both columns, so they refuse no repartition, and a failure that they store
-- leaves held_at behind.

alter table ${schema}.attachment add column keeps_order boolean not null default false; -- as a node that runs the child declared it last

alter table ${schema}.failure add column held_at timestamptz; -- equals failed_at if the failed event holds its partition
