-- Forgets attachments of before whose gates nobody asks for any more: the cursor has passed what they tell of and the child needs no rebuild, or its
-- attachment is over, too.
-- Their rows are then found as orphans.
-- Parameters: 1 how many rows at the most
-- Reads: attachment by primary key; cursor, one backward probe of its per row · Writes: predecessor (few rows, most often none) · Locks: those rows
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
