-- Wakes the hand-written loop.
select pg_notify('hand', '')
