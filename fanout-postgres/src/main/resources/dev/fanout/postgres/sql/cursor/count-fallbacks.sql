-- Counts the events that a child's fallback has handled, up to a limit.
-- Reads: event_outcome by event_outcome_fallback · Locks: nothing
select count(*)
  from (select from ${schema}.event_outcome o where o.attachment = :attachment and o.outcome = 'FELL_BACK'
         order by o.decided_at limit :limit) n
