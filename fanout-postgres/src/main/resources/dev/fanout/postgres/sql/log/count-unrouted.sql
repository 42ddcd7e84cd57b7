-- Counts the recent events of some types in a range of the log that were not appended to :expected_stream.
-- OFFSET 0 keeps the planner from scanning the events.
-- Reads: log, event · Locks: nothing · Index: log_pkey; event_pkey, one probe per record
select count(*)
  from ${schema}.log l
 cross join lateral (select v.type, v.streams, v.occurred_at from ${schema}.event v where v.seq = l.event_seq offset 0) e
 where l.stream = :stream and l.partition = :partition and l.position >= :from_position and l.position < :to_position
   and e.type = any (:types::text[]) and :expected_stream::integer <> all (e.streams) and e.occurred_at >= :since::timestamptz
