-- Fails with FO003 if a child's stored checkpoint is not the one its owner last wrote, which means that the database lost
-- commits.
-- Parameters: 1 attachment · 2 partition · 3 step · 4 position
-- Reads: cursor, one backward probe of the primary key · Locks: nothing
-- MUST run in the transaction whose writes depend on that checkpoint: a crash between a separate check and the write could lose
-- only the checkpoint. A checkpoint seen here committed earlier, so a crash that loses it also loses this transaction.
select ${schema}.demand(false, 'FO003',
           pg_catalog.format('the cursor of attachment %s, partition %s does not stand at step %s, position %s',
                             n.attachment, n.partition, n.step, n.position))
  from (select ?::integer as attachment, ?::integer as partition, ?::bigint as step, ?::bigint as position) n
  left join lateral (select c.step, c.position from ${schema}.cursor c
                      where c.attachment = n.attachment and c.partition = n.partition
                      order by c.step desc limit 1) h on true
 where coalesce(h.step, 0) <> n.step or coalesce(h.position, 0) <> n.position
