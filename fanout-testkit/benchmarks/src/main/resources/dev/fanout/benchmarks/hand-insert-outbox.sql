-- Puts an event into the outbox.
-- Parameters: 1 event
insert into hand.outbox (event_seq, stream, partition) values (?, 1, 0)
