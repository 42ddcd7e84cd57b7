-- Claims items from instances in any state, one instance at a time, up to the limit. See claim_each in V3.
-- Parameters: 1 instances (bigint[]) · 2 item limit · 3 lease (microseconds) · 4 failure limit
-- Returns the columns of claim-in-bulk.sql. The commit is durable (commit-durably.sql), so item numbers cannot be reused and the
--   last column imposes no time bound.
-- Reads, writes, locks: as claim_line, for each instance needed. A few probes first rule out instances that are empty or at their
--   in-flight limit with unexpired leases, because claim_line costs as many statements for those as for a full one.
select c.instance, c.no, c.attempt, c.entity_no, c.version, 100000000000000000
  from ${schema}.claim_each(
       array(select w.instance
               from unnest(?::bigint[]) with ordinality w (instance, nth)
              cross join lateral (select n.floor, n.items, n.until from ${schema}.queue_flight n
                                   where n.instance = w.instance order by n.step desc limit 1) f
              where (exists (select from ${schema}.queue_item q where q.instance = w.instance and q.no >= f.floor)
                     or exists (select from ${schema}.queue_held h where h.instance = w.instance and h.state <> 'DEAD' offset 0))
                and (select i.in_flight from ${schema}.queue_instance i where i.no = w.instance)
                    > (select count(*) from ${schema}.queue_item q
                        where q.instance = w.instance and q.no = any (f.items) and now() < all (f.until))
                      + (select count(*) from ${schema}.queue_held h
                          where h.instance = w.instance and h.state = 'IN_FLIGHT' and h.due_at > now())
              order by w.nth),
       ?::integer, ? * interval '1 microsecond', ?::integer) c
