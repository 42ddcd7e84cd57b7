-- Claims of lines in order (FIFO) of which nothing is in flight and nothing held, in turn, until there are enough items.
-- Parameters: 1 how many items at the most · 2 instances (bigint[]) · 3 as 1 · 4 lease (microseconds)
-- Returns instance, item, 1 (its first attempt), entity, version, in the order of the lines; and when the newest of them was put into its
--   line (microseconds).
-- Reads: queue_flight by its last entry, queue_instance and queue_held by one probe, queue_item from the floor on, no more than is claimed
-- Writes: queue_flight, one row for each line · Locks: the row that it replaces; a line that another claims is passed over
-- A line in any other state gives nothing here: claim-odd-lines.sql takes care of it.
-- The step MUST be read first and the row locked by it: one that was replaced is gone then, and so a claim that saw an older state of
-- the line takes nothing. All else may be read in the statement's snapshot: what was in flight then and is settled by now only makes this
-- claim pass over the line.
-- Nothing is sorted or hashed on the way: with the limit, lines behind the last one that is needed are not even looked at. What was handed
-- out last is looked for as a range, in one go: item by item it would cost as much as the rest.
-- OFFSET keeps the probes probes, as in enqueue.sql.
with item as materialized (
    select w.instance, f.place, f.step, q.no, q.entity_no, q.version, q.enqueued_at
      from (select ?::integer as most offset 0) p
     cross join unnest(?::bigint[]) w (instance)
     cross join lateral (select n.step from ${schema}.queue_flight n where n.instance = w.instance order by n.step desc limit 1) n
     cross join lateral (select c.ctid as place, c.step, c.floor, coalesce(c.items[pg_catalog.cardinality(c.items)], c.floor - 1) as last
                           from ${schema}.queue_flight c
                          where c.instance = w.instance and c.step = n.step for no key update skip locked) f
     cross join lateral (select i.policy, i.in_flight, i.removed_at from ${schema}.queue_instance i where i.no = w.instance limit 1) i
     cross join lateral (select l.no, l.entity_no, l.version, l.enqueued_at from ${schema}.queue_item l
                          where l.instance = w.instance and l.no > f.last order by l.no limit least(i.in_flight, p.most)) q
     where i.policy = 'FIFO' and i.removed_at is null
       and not exists (select from ${schema}.queue_item l where l.instance = w.instance and l.no between f.floor and f.last offset 0)
       and not exists (select from ${schema}.queue_held h where h.instance = w.instance and h.state <> 'DEAD' offset 0)
     limit (select ?::integer)
), line as materialized (
    select i.instance, i.place, i.step, min(i.no) as floor, pg_catalog.array_agg(i.no) as items from item i group by i.instance, i.place, i.step
), gone as (
    delete from ${schema}.queue_flight f where f.ctid = any (array(select l.place from line l))
), added as (
    insert into ${schema}.queue_flight (instance, step, floor, items, until)
    select l.instance, l.step + 1, l.floor, l.items, array[now() + ? * interval '1 microsecond'] from line l
)
select i.instance, i.no, 1, i.entity_no, i.version, (select ceil(date_part('epoch', max(y.enqueued_at)) * 1000000)::bigint from item y)
  from item i
