-- Makes appends to an entity wait until the transaction ends. Returns no row if the entity has another version, or an append is running.
-- The timeout releases the lock if the node hangs.
-- Parameters: 1 timeout in milliseconds · 2 entity number · 3 version
-- Reads: entity by its primary key · Locks: the entity's row, for share
select set_config('idle_in_transaction_session_timeout', least(?::bigint, 2147483647)::text, true)
  from ${schema}.entity e
 where e.no = ? and e.version = ?
   for share skip locked
