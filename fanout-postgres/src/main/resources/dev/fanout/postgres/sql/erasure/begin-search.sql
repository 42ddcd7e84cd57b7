-- Draws a one-time pad for this transaction, and returns it. The caller masks the searched value with it, because the server and the
-- driver can log a statement's parameters, but the server logs no results.
-- Parameters: 1 the pad's least length in bytes
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('fanout.search_pad', encode(string_agg(sha256(uuid_send(gen_random_uuid())), ''), 'hex'), true)
  from generate_series(0, ?::integer / 32)
