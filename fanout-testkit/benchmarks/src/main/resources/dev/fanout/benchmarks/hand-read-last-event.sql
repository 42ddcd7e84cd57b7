-- Reads the number of the newest event.
select coalesce(max(seq), 0) from hand.event
