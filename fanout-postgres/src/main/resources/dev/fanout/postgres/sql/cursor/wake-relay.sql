-- Wakes the relays of lanes, as an append does, for outbox rows that the engine inserted itself.
-- Parameters: 1 wake keys bigint[] (one per lane; null: no wake) · 2 wake channels text[] · 3 wake always boolean
-- Reads: nothing · Locks: each lane's advisory lock shared, for the time of one expression
-- MUST follow every outbox row of the transaction, and be a statement of its own: the refused try proves "awake" only to a transaction
--   that already has its id.
select ${schema}.wake(w.key, w.channel, a.always) as woken
  from unnest(?::bigint[], ?::text[]) w (key, channel)
 cross join (select ?::boolean as always) a
