-- Deletes predecessor rows whose gates are no longer needed: the cursor has passed their range and the child needs no rebuild, or
-- the successor attachment has ended too. find-orphans.sql then finds the predecessor's remaining rows.
-- Parameters: 1 row limit
-- Reads: attachment by primary key; cursor, one backward probe per row · Writes: predecessor (usually empty) · Locks: those rows
delete from ${schema}.predecessor
 where ctid = any (array(
       select p.ctid from ${schema}.predecessor p
         left join ${schema}.attachment a on a.no = p.attachment and a.detached_at is null
        where a.no is null
           or not a.needs_rebuild
              and p.until <= (select c.position from ${schema}.cursor c
                               where c.attachment = p.attachment and c.partition = p.partition
                               order by c.step desc limit 1)
        limit ?))
