-- Finds instances of a queue of which something waits, in the order of their numbers.
-- Parameters: 1 behind which instance · 2 queue's name · 3 how many at the most
-- Returns number, tenant, id.
-- Reads: queue_item by one probe for each instance of any queue that has items; queue_held, what is due of it · Locks: nothing
-- The probes go from one instance to the next and never along a line, so depth costs nothing. Under a held snapshot they read the dead
-- rows of lines that were worked off since: whoever asks remembers the answer, and asks seldom.
-- Where to begin MUST be a subquery: as a join it becomes a filter, for which all items of the lines before are read.
with recursive asked as materialized (
    select ?::bigint as last, (select q.no from ${schema}.queue q where q.name = ?) as queue, ?::integer as most
), line (instance) as (
    (select i.instance from ${schema}.queue_item i where i.instance > (select a.last from asked a) order by i.instance, i.no limit 1)
    union all
    select n.instance from line l
     cross join lateral (select i.instance from ${schema}.queue_item i where i.instance > l.instance order by i.instance, i.no limit 1) n
), waiting as (
    -- in the order in which the probes find them, so that it ends with the last that is wanted
    select i.no, i.tenant, i.id
      from line l
     cross join lateral (select i.no, i.tenant, i.id, i.queue, i.removed_at from ${schema}.queue_instance i where i.no = l.instance limit 1) i
     where i.queue = (select a.queue from asked a) and i.removed_at is null
     limit (select a.most from asked a)
), due as (
    select i.no, i.tenant, i.id
      from (select distinct h.instance from ${schema}.queue_held h where h.due_at <= now() and h.instance > (select a.last from asked a)) h
      join ${schema}.queue_instance i on i.no = h.instance
     where i.queue = (select a.queue from asked a) and i.removed_at is null
)
select w.no, w.tenant, w.id from waiting w
union
select d.no, d.tenant, d.id from due d
 order by no
 limit (select a.most from asked a)
