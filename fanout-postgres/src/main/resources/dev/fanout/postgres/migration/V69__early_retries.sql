-- Keeps the original due time of a queue item's scheduled retry when a consumer's start or stop brings that retry forward.
--
-- Nodes of the previous release keep working. They ignore the column.

alter table ${schema}.queue_held
    add column scheduled_due_at timestamp with time zone; -- until then, a failure does not advance scheduled_retries
