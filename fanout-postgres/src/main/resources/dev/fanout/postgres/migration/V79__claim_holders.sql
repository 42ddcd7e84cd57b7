-- Lets a consumer claim ahead of its threads without taking more places of the in-flight limit.
--
-- Nodes of the previous release keep working. They count a place for each item, and their claims drop the column's value.

-- Who holds each item, or one for all: a random number * 2048 + 1024 if it was claimed ahead + the holder's threads. With 0 or null, the
-- item takes a place of its own.
alter table ${schema}.queue_flight add column holders bigint[];
-- The attempt whose lease expires, or has expired, without a counted failure.
alter table ${schema}.queue_held add column uncounted_attempt integer;

-- The functions gain a parameter with a default, so the previous release's calls still find them.
drop function if exists ${schema}.claim_instances(bigint[], integer, interval, integer, text, interval);
drop function if exists ${schema}.claim_instance(bigint, integer, interval, integer, text, interval);
${define:hold_entity}
${define:claim_instance}
${define:claim_instances}
${grant:execute on claim_instance like hold_items}
${grant:execute on claim_instances like hold_items}
