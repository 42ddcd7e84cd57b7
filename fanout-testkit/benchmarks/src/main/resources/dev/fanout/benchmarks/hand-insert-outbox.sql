-- Puts an event into the outbox.
-- Parameters: 1 entity · 2 version
insert into hand.outbox (entity, version) values (?, ?)
