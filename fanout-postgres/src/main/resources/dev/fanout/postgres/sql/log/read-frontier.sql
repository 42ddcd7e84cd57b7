-- Reads the frontier that the lane's last publication stored.
-- Parameters: 1 lane
-- Reads: frontier, one backward probe of the primary key · Locks: nothing
select f.mark, f.missing_from, f.missing_to from ${schema}.frontier f where f.lane = ? order by f.no desc limit 1
