-- Removes items that are done from their lines.
-- Parameters: 1 instances (bigint[]) · 2 and 3 where the items of each begin and end in 5 (integer[], from 1) · 4 when the newest of each
--   had been put into the line (microseconds, bigint[]) · 5 items (bigint[]) · 6 how many these are
-- Returns one row: null if all were there, otherwise those that were (bigint[]). The others may be held (settle-held.sql), or somebody
--   else has them.
-- Reads: queue_item by primary key, one scan for each instance · Writes: queue_item (delete) · Locks: those rows
-- No lease is looked at, and need not be: an item is handed out of the line once, and leaves it when somebody else is to have it. So the
-- row itself says whose it is, and of two that remove it at once one finds it gone.
-- The time MUST be compared: a crash may lose a fan-out that had been claimed from already, and then its numbers come again with other
-- events. Those are younger.
with gone as (
    delete from ${schema}.queue_item q
     where q.ctid = any (array(
           select i.ctid
             from unnest(?::bigint[], ?::integer[], ?::integer[], ?::bigint[]) l (instance, first, last, newest)
            cross join (select ?::bigint[] as items offset 0) p
            cross join lateral (select x.ctid from ${schema}.queue_item x
                                 where x.instance = l.instance and x.no = any (p.items[l.first : l.last])
                                   and x.enqueued_at <= timestamptz 'epoch' + l.newest * interval '1 microsecond'
                                offset 0) i))
    returning q.no
)
select case when count(*) < ? then coalesce(pg_catalog.array_agg(g.no), '{}') end from gone g
