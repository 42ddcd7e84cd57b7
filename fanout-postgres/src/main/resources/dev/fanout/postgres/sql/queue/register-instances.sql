-- Inserts or updates instances of a queue.
-- A null start time means the tail.
-- Reads: queue_instance by queue_instance_id; stream, attachment, log · Writes: queue_instance, queue_behind, queue_flight · Locks: those rows
-- MUST follow lock-queue.sql as a separate statement in the same transaction, so that it sees the previous lock holder's changes
-- and allocates numbers under the lock.
-- A start time applies only to a new instance, which then begins as lagging, with a position in each partition that the
-- queue has not passed. In a set that has ended, that position is the tail.
-- Returns the number of new instances, and whether any lags, in which case the caller must notify the owners.
-- Locks existing instances in number order before updating them, as the fan-out does.
with ${include:ended-sets}, wanted as materialized (
    select w.*, k.no as known
      from (select :attachment::integer as attachment, :stream::integer as stream) p
     cross join unnest(:tenants::text[], :ids::text[], :policies::text[], :in_flight_limits::integer[], :depth_limits::integer[],
           :filters::text[], :functions::text[], :configs::text[], :start_times::text[], :all_tenants::text[]::boolean[])
                n (tenant, id, policy, in_flight, depth_limit, filter, function, config, start, all_tenants)
     cross join lateral (select p.attachment, p.stream, :queue::integer as queue, n.*) w
      left join lateral (select i.no from ${schema}.queue_instance i
                          where i.queue = w.queue and i.tenant = w.tenant and i.id = w.id and i.removed_at is null limit 1) k on true
), locked as materialized (
    select i.no from ${schema}.queue_instance i where i.no = any (array(select w.known from wanted w)) order by i.no for no key update
), changed as (
    update ${schema}.queue_instance i
       set change = pg_catalog.nextval('${schema}.queue_change'), policy = w.policy, in_flight = w.in_flight,
           depth_limit = w.depth_limit, filter = w.filter::jsonb, function = w.function, config = w.config::jsonb,
           all_tenants = w.all_tenants
      from wanted w
     where i.no = w.known and (select count(*) from locked) > 0
), added as (
    insert into ${schema}.queue_instance
           (change, queue, in_flight, depth_limit, late, policy, tenant, id, filter, function, config, all_tenants)
    select pg_catalog.nextval('${schema}.queue_change'), w.queue, w.in_flight, w.depth_limit, w.start is not null, w.policy,
           w.tenant, w.id, w.filter::jsonb, w.function, w.config::jsonb, w.all_tenants
      from wanted w
     where w.known is null
    returning no, change, tenant, id, late
), flight_added as (
    insert into ${schema}.queue_flight (instance, step, floor, items, until) select a.no, 0, 0, '{}', '{}' from added a
), late as (
    insert into ${schema}.queue_behind (attachment, partition, instance, position, state, change, attempts)
    select w.attachment, p.partition, a.no,
           ${schema}.position_since(w.stream, p.partition,
               case when p.partition < (select e.below from ended e where e.stream = w.stream) then 'infinity' else w.start::timestamptz end),
           'CATCHING_UP', a.change, 0
      from added a
      join wanted w on w.tenant = a.tenant and w.id = a.id
      join ${schema}.stream s on s.no = w.stream
      join ${schema}.attachment t on t.no = w.attachment
     cross join lateral generate_series(${schema}.set_start(s, t.reading_set), s.partitions - 1) p (partition)
     where a.late
)
select count(*),
       coalesce(pg_catalog.bool_or(a.late), false)
           or exists (select from ${schema}.queue_behind b where b.instance = any (array(select l.no from locked l)))
  from added a
