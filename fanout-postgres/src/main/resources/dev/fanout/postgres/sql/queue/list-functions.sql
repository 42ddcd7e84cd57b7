-- Lists the functions that instances of queues filter by.
-- Parameters: none
-- Reads: queue_instance by queue_instance_function, from one function to the next; queue · Locks: nothing
with recursive used (queue, function) as (
    (select i.queue, i.function from ${schema}.queue_instance i
      where i.removed_at is null and i.function is not null
      order by i.queue, i.function limit 1)
    union all
    select n.queue, n.function
      from used u
     cross join lateral (select i.queue, i.function from ${schema}.queue_instance i
                          where i.removed_at is null and i.function is not null and (i.queue, i.function) > (u.queue, u.function)
                          order by i.queue, i.function limit 1) n
)
select q.name, u.function from used u join ${schema}.queue q on q.no = u.queue
