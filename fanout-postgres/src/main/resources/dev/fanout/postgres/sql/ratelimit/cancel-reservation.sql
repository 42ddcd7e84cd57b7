-- Cancels a schedule's last reservation. The age protects a later reservation of another process.
-- Parameters: 1 child · 2 scope · 3 tenant · 4 instance · 5 the least time since its start (ms)
-- Writes: rate_schedule by primary key · Locks: that row, until the end of this round trip
update ${schema}.rate_schedule s
   set length = 0
 where s.child = ? and s.scope = ? and s.tenant = ? and s.instance = ?
   and s.reserved_at + s.starts_in * interval '1 second' + ?::bigint * interval '1 millisecond' <= pg_catalog.clock_timestamp()
