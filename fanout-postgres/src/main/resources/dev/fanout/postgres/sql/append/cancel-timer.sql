-- Deletes a timer in the caller's transaction, and returns whether it existed. Waits for a transaction that is firing it.
-- Parameters: 1 tenant · 2 key
-- Writes: timer by primary key · Locks: the timer, until the transaction ends
select ${schema}.cancel_timer(?, ?)
