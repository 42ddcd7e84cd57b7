-- Checks whether a full batch waits in a lane, which ends the relay's linger.
-- Parameters: 1 low[] · 2 mark · 3 high[] of the missing ranges · 4 lane · 5 the rows of a batch
-- Reads: outbox by primary key, in each range and above the mark, up to a batch · Locks: nothing
select exists (
    select from rows from (pg_catalog.unnest(?::bigint[] || (?::bigint + 1)),
                           pg_catalog.unnest(?::bigint[] || 9223372036854775807)) r (low, high)
     cross join lateral (select from ${schema}.outbox o where o.lane = ? and o.id between r.low and r.high offset 0) o
    offset ? - 1)
