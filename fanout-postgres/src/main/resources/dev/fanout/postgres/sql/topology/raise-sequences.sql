-- Raises the sequences that are behind their data, and returns their names: raise_sequences in V8.
-- Parameters: 1 how many queue instances and rollup parts to check (null: all)
-- Reads: the end of one index per sequence · Writes and locks: nothing unless a sequence is behind; then entity and outbox against
--   writers, and that sequence
select distinct r.name from ${schema}.raise_sequences(?::integer) r (name) order by r.name
