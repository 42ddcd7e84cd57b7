-- The common table expression of the attachments whose unread records retention may remove now, as dropping (no).
-- A backfill suspends dropBehind for its child and the children upstream. It leaves the events in their logs to their cursors, and
-- would otherwise replay removed events ahead of earlier ones that a cursor then finds in a node's cache.
-- Requires: WITH RECURSIVE
-- Reads: attachment (small); rebuild by rebuild_child_key
backfilled (no, stream) as (
    select a.no, a.stream from ${schema}.attachment a
     where a.detached_at is null
       and (select r.attachment = a.no and r.ended_at is null and r.state <> 'DROPPING' from ${schema}.rebuild r
             where r.child = pg_catalog.split_part(a.child, '@', 1))
    union
    select p.no, p.stream from backfilled b
     cross join lateral (select a.no, a.stream from ${schema}.attachment a where a.target = b.stream offset 0) p
), dropping as (
    select a.no from ${schema}.attachment a
     where a.drop_behind and a.detached_at is null and a.no not in (select b.no from backfilled b)
)
