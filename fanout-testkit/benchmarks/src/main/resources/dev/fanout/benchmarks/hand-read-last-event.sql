-- Reads the outbox id of the newest event.
select coalesce(max(id), 0) from hand.outbox
