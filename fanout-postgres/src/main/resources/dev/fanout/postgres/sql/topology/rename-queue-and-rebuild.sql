-- Renames a child's queue, its rate limits and its latest rebuild. Instances, items and backfill checkpoints refer to them by number.
-- Parameters: 1 new name · 2 child · 3 new name · 4 child · 5 new name · 6 child
-- Writes: queue, rate_limit, rebuild · Locks: those rows · Index: queue_name_key, rebuild_child_key
with queues as (
    update ${schema}.queue q set name = ? where q.name = ?
), limits as (
    update ${schema}.rate_limit l set child = ?, stamp = default where l.child = ?
)
update ${schema}.rebuild r set child = ? where r.child = ?
