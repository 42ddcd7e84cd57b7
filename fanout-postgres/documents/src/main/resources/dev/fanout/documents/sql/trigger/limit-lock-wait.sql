-- Keeps writers from queueing up behind an installation that waits for its table.
set local lock_timeout = '2s';
