-- Stores a rate in place of one with the same target and source.
-- Parameters: 1 child · 2 scope · 3 tenant · 4 instance · 5 source · 6 events · 7 seconds
-- Writes: rate_limit by primary key · Locks: that row
insert into ${schema}.rate_limit (child, scope, tenant, instance, source, events, seconds)
values (?, ?, ?, ?, ?, ?, ?)
on conflict (child, scope, tenant, instance, source) do update
   set events = excluded.events, seconds = excluded.seconds, stamp = excluded.stamp
