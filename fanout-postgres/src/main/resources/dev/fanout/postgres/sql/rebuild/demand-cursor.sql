-- Fails with FO003 where a child's ledger does not stand where its owner has left it: the database has lost what the owner remembers.
-- Parameters: 1 attachment · 2 partition · 3 step · 4 position
-- Reads: cursor, one backward probe of the primary key · Locks: nothing
-- MUST be in the transaction that writes what rests on those steps: a crash may fall between a look and the write, and would lose the steps
-- alone. What is seen here was committed before, so that a crash which loses it loses this transaction, too.
select ${schema}.demand(false, 'FO003',
           pg_catalog.format('the cursor of attachment %s, partition %s does not stand at step %s, position %s',
                             n.attachment, n.partition, n.step, n.position))
  from (select ?::integer as attachment, ?::integer as partition, ?::bigint as step, ?::bigint as position) n
  left join lateral (select c.step, c.position from ${schema}.cursor c
                      where c.attachment = n.attachment and c.partition = n.partition
                      order by c.step desc limit 1) h on true
 where coalesce(h.step, 0) <> n.step or coalesce(h.position, 0) <> n.position
