-- Stores whether a child declares an order across entities, whether a failure holds its partition, and when it counts as an outage.
--
-- Nodes of the previous release keep working. They ignore these columns, so they refuse no repartition, and a failure that they store
-- leaves held_at behind, and a grace_until that passes within 30 seconds.

alter table ${schema}.attachment add column keeps_order boolean not null default false; -- as a node that runs the child declared it last

alter table ${schema}.failure add column held_at timestamptz; -- equals failed_at if the failed event holds its partition
alter table ${schema}.failure add column grace_until timestamptz; -- until then the failure is not current, because other events succeed
