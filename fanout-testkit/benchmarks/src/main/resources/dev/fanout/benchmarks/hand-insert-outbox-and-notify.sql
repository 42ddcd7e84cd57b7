-- Puts an event into the outbox and wakes the hand-written loop, in one round trip.
-- Parameters: 1 entity · 2 version
insert into hand.outbox (entity, version) values (?, ?) returning pg_notify('hand', '')
