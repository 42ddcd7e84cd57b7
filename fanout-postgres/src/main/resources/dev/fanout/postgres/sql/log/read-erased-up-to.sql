-- Reads the highest erased version of each given entity that has one at or above the given version. Uses the events and not
-- the table erasure, which the appender role may not read.
-- Parameters: 1 entity numbers (bigint[]) · 2 the lowest versions (bigint[])
-- Reads: event by a backward range of (entity_no, version) · Locks: nothing
select u.entity_no, e.version
  from unnest(?::bigint[], ?::bigint[]) u (entity_no, version)
 cross join lateral (select v.version from ${schema}.event v
                      where v.entity_no = u.entity_no and v.version >= u.version
                        and v.deleted and v.headers ->> 'fanout-erased' = 'true'
                      order by v.version desc limit 1) e
