-- Starts listening on a channel.
-- Parameters: none. ${channel} is replaced by the loader's caller: LISTEN takes a name and no parameter, and the names of ChannelNames
--   are lower-case letters, digits and '_' only.
-- Reads: nothing · Locks: nothing · On the listener's own session, in autocommit: within a transaction it would receive nothing.
listen ${channel}
