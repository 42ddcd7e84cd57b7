-- Stores the filters whose events are parked after a rollback, and which events were parked for them.
--
-- Nodes of the previous release keep working. They maintain none of the columns, so a parked entity's rejected_by counts only while
-- event_version is null, and an item's only while rejected_attempt equals attempts. The filters that are stored today are not awaited.

alter table ${schema}.attachment add column awaited_filters text[] not null default '{}'; -- a node parks what only these accept
alter table ${schema}.attachment add column awaited_types text[] not null default '{}'; -- the types of the events parked that way

alter table ${schema}.parked_entity add column rejected_by text; -- the fingerprint of the filter that parked it; null after a failure

alter table ${schema}.queue_instance add column declared_filters text[] not null default '{}'; -- the last 16 distinct ones
alter table ${schema}.queue_instance add column awaited_filters text[] not null default '{}'; -- the filter keeps covering these

alter table ${schema}.queue_held add column rejected_by text; -- the fingerprint of the filter that made it dead
alter table ${schema}.queue_held add column rejected_attempt integer;
