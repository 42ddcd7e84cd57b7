-- Lets this transaction commit without waiting for the disk.
set local synchronous_commit = off
