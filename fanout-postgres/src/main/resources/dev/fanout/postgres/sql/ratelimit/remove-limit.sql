-- Deletes a rate. Returns a row if there was one.
-- Parameters: 1 child · 2 scope · 3 tenant · 4 instance · 5 source
-- Writes: rate_limit by primary key · Locks: that row
delete from ${schema}.rate_limit r
 where r.child = ? and r.scope = ? and r.tenant = ? and r.instance = ? and r.source = ?
returning r.stamp
