-- Stores the hand-written loop's backlog, in which the tenants take turns.
-- Parameters: 1 tenants · 2 payload · 3 events
insert into sale_outbox select id, 't' || id % ?, ?::jsonb from generate_series(0, ? - 1) id
