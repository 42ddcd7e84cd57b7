-- Stores since when the database has failed a parked event's calls, which then use up no attempt for a while.
--
-- Nodes of the previous release keep working. They do not maintain the columns, so the time counts only while undecided_version equals version.

alter table ${schema}.parked_entity add column undecided_version bigint; -- the event that undecided_since belongs to
alter table ${schema}.parked_entity add column undecided_since timestamptz; -- the first of its failures in a row that the database has caused
