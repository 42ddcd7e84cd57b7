-- Stores a gate if the lease is still held, and otherwise fails on the null key.
insert into hand_gate values ((select ?::bigint from hand_lease where id = 1 and token = 1 for share))
