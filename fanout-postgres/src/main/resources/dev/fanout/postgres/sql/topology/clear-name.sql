-- Deletes what a detached child or an earlier rename has left under a name. MUST follow has-work.sql.
-- Parameters: 1 child · 2 child · 3 child · 4 child
-- Writes: attachment, queue, rebuild, rate_limit (all small) · Locks: those rows
with queues as (
    delete from ${schema}.queue q where q.name = ?
), rebuilds as (
    delete from ${schema}.rebuild r where r.child = ?
), limits as (
    delete from ${schema}.rate_limit l where l.child = ?
)
delete from ${schema}.attachment a where a.child = ? and a.detached_at is not null
