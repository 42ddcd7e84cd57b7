-- Stores whether a child lets retention remove the records that it has not read.
--
-- Nodes of the previous release keep working. They ignore the column, so they still remove unread records while they own the
-- retention lease.

alter table ${schema}.attachment add column drop_behind boolean not null default false; -- as a node that runs the child declared it last
