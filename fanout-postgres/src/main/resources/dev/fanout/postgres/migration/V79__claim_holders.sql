-- Lets a consumer claim ahead of its threads without taking more places of the in-flight limit.
--
-- Nodes of the previous release keep working. They count a place for each item, and their claims drop the column's value.

-- Who holds each item, or one for all: a random number * 1024 + its threads. With 0 or null, the item takes a place of its own.
alter table ${schema}.queue_flight add column holders bigint[];
