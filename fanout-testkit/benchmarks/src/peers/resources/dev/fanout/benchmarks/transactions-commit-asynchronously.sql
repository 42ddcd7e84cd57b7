-- Makes the commits of a session asynchronous, like those of fanout's deliveries.
set synchronous_commit = off
