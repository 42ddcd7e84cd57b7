-- Stores a child's settings, so that a process without the application's classes can show them. No node acts on them.
--
-- Nodes of the previous release keep working. They ignore the column.

alter table ${schema}.attachment add column settings jsonb not null default '{}'; -- texts by name, as a node declared them last
