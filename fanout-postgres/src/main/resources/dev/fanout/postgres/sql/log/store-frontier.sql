-- Stores the lane's frontier when it has advanced since the last publication stored one.
-- Parameters: 1 lane · 2 mark · 3 low[] · 4 high[] of the missing ranges
-- Reads: frontier, one backward probe of the primary key, to carry over the start time of the last publishing poll
-- Writes: frontier (insert) · Locks: the new row
-- MUST follow assert-tails.sql: a mark above a publication that the database has lost would hide its rows from the next
-- leader.
insert into ${schema}.frontier (lane, mark, missing_from, missing_to, looked_at)
select n.lane, n.mark, n.low, n.high,
       coalesce((select f.looked_at from ${schema}.frontier f where f.lane = n.lane order by f.no desc limit 1), now())
  from (select ?::integer as lane, ?::bigint as mark, ?::bigint[] as low, ?::bigint[] as high) n
