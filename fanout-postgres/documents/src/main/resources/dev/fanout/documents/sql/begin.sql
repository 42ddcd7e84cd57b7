-- Prepares a transaction that loads documents. Must be its first statement.
-- Under READ COMMITTED, a load that follows the lock sees all that earlier holders saw. UTC makes a document the same on every node.
-- The idle timeout frees the definition's lock if this node freezes.
set transaction isolation level read committed;
select pg_catalog.set_config('timezone', 'UTC', true), pg_catalog.set_config('jit', 'off', true),
       pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true)
