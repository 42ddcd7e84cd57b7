-- Stores a backlog for the hand-written loop, with the payloads of InsertApplication.Ordered.
-- Parameters: 1 entities · 2 first event · 3 the event after the last
insert into hand_outbox
select n, jsonb_build_object('item', 'e' || n % ?, 'number', n) from generate_series(?::bigint, ?::bigint - 1) n
