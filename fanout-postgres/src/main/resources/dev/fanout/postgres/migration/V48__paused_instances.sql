-- fanout: lets an operator pause one instance of a queue, and finds the instances with items by queue.

alter table ${schema}.queue_instance add column paused boolean not null default false; -- no claim takes its items

-- Its predicate keeps the planner from choosing it for other statements while the table has no statistics.
create index queue_instance_active on ${schema}.queue_instance (queue, no) where removed_at is null and not paused;

-- Returns a queue's instances after p_after that are not paused, and have a new item, a due retry or an expired lease. They come in
-- the order of their numbers, so a caller's limit ends the search. It alternates between the queue's next instance and the next item
-- of any queue, so neither empty instances nor those of other queues are visited one by one.
-- MUST stay one SELECT, STABLE and without SET, so that the planner inlines it. The row comparisons and orders each fit only one index.
create function ${schema}.nonempty_instances(p_queue integer, p_after bigint)
    returns table (no bigint, tenant text, id text) language sql stable as $$
    with recursive visited (no, tenant, id, found, next, due, last) as (
        select 0::bigint, l.tenant, l.id, false, p_after + 1, 0::bigint, l.no
          from (select k.queue, k.no, k.tenant, k.id from ${schema}.queue_instance k
                 where k.queue <= p_queue and k.removed_at is null and not k.paused order by k.queue desc, k.no desc limit 1) l
         where l.queue = p_queue
        union all
        select i.no, i.tenant, i.id, least(n.item, n.due) = i.no, greatest(i.no + 1, coalesce(least(n.item, n.due), v.last + 1)), n.due, v.last
          from visited v
         cross join lateral (select k.queue, k.no, k.tenant, k.id from ${schema}.queue_instance k
                              where (k.queue, k.no) >= (p_queue, v.next) and k.removed_at is null and not k.paused
                              order by k.queue, k.no limit 1) i
         cross join lateral (select k.floor from ${schema}.queue_flight k where k.instance = i.no order by k.step desc limit 1) f
         cross join lateral (
               select (select k.instance from ${schema}.queue_item k
                        where (k.instance, k.no) >= (i.no, f.floor) and k.instance <= v.last order by k.instance, k.no limit 1) as item,
                      case when v.due < i.no
                           then (select k.instance from ${schema}.queue_held k
                                  where k.instance between i.no and v.last and k.due_at <= now()
                                  order by k.instance, k.state, k.due_at limit 1)
                           else v.due end as due
               offset 0) n
         where v.next <= v.last and i.queue = p_queue
    )
    select v.no, v.tenant, v.id from visited v where v.found
$$;

grant execute on function ${schema}.nonempty_instances to public;
