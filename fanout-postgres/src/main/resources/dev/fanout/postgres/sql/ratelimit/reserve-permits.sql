-- Appends a reservation to a limit's schedule, and returns the microseconds until it starts; negative if it has started.
-- It starts when the previous one ends, or now if that was longer ago than the catch-up time. Reservations at another rate delay it
-- by at most that time.
-- Parameters: 1 catch-up time (ms) · 2 how long the limit counts as throttled after a wait (ms) · 3 child · 4 scope · 5 tenant
--   · 6 instance · 7 permits · 8 events of the rate · 9 seconds of the rate
-- Writes: rate_schedule by primary key · Locks: that row, until the end of this round trip
with setting as (
    select ?::integer / 1000.0::double precision as catch_up, ?::integer * interval '1 millisecond' as throttled_for
)
insert into ${schema}.rate_schedule as s (child, scope, tenant, instance, reserved_at, starts_in, length, per_second, throttled_until)
select p.child, p.scope, p.tenant, p.instance, pg_catalog.clock_timestamp(), 0, p.permits / p.per_second, p.per_second, '-infinity'
  from (select ?::text as child, ?::text as scope, ?::text as tenant, ?::text as instance, ?::integer as permits,
               ?::integer::double precision / ?::integer as per_second) p
on conflict (child, scope, tenant, instance) do update
   set (reserved_at, starts_in, length, per_second, throttled_until) = (
       select n.now, w.starts_in, excluded.length, excluded.per_second,
              case when w.starts_in > 0 then n.now + w.starts_in * interval '1 second' + g.throttled_for
                   else least(s.throttled_until, n.now + g.throttled_for) end
         from setting g
        -- MUST read the clock here, under the row lock: an earlier reading would move the schedule back.
        cross join (select pg_catalog.clock_timestamp() as now) n
        cross join lateral (select s.starts_in + s.length - greatest(pg_catalog.date_part('epoch', n.now - s.reserved_at), 0) as ends_in) e
        cross join lateral (select case when e.ends_in < -g.catch_up then 0
                                        when s.per_second <> excluded.per_second then least(e.ends_in, g.catch_up)
                                        else e.ends_in end as starts_in) w)
returning (s.starts_in * 1000000)::bigint
