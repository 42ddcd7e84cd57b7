-- Renames a child's queue and its latest rebuild. Instances, items and backfill checkpoints refer to them by number.
-- Parameters: 1 new name · 2 child · 3 new name · 4 child
-- Writes: queue, rebuild · Locks: those rows · Index: queue_name_key, rebuild_child_key
with queues as (
    update ${schema}.queue q set name = ? where q.name = ?
)
update ${schema}.rebuild r set child = ? where r.child = ?
