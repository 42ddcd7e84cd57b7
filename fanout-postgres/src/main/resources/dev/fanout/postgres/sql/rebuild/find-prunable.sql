-- Finds which of the given streams would lose history to pruning.
-- Parameters: 1 stream numbers (integer[]) · 2 cutoff time (microseconds)
-- Reads: event in the order of seq, up to the first that is old and was appended to the stream, and has a successor · Locks: nothing
select n.stream
  from unnest(?::integer[]) n (stream)
 where exists (select from ${schema}.event v
                where v.occurred_at < timestamptz 'epoch' + ?::bigint * interval '1 microsecond'
                  and v.streams @> array[n.stream]
                  and exists (select from ${schema}.event s where s.entity_no = v.entity_no and s.version = v.version + 1 offset 0))
