-- Lets this session commit without waiting for the disk.
set synchronous_commit = off
