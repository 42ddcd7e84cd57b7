-- Claims of lines in any state, in turn, until there are enough items: claim_each in V3.
-- Parameters: 1 instances (bigint[]) · 2 how many items at the most · 3 lease (microseconds) · 4 how many failures make an item dead
-- Returns the columns of claim-lines.sql. Its commit waits for the disk (commit-durably.sql), so that no later item can have the numbers:
--   the last column says for ever.
-- Reads, writes, locks: as claim_line does for each line that is needed. Most have nothing to give, and a few probes tell: nothing is there from
--   the floor on, nor held; or all that may be in flight is, with leases that are not over. claim_line would take as many statements as
--   for a full one.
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
