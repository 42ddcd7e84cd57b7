-- The state of a parked entity: 1 marked for automatic retries · 2 its retries have ended after a counted failure, and no fallback has
-- begun · 3 rejected by a filter · 4 likewise, with a pending request · 0 any other. Argument: the alias of its row in parked_entity.
-- MUST equal the expression in the index parked_entity_state, which a statement can use only if it tests last_tried_at > '-infinity'.
(case when ${argument}.automatic_attempt = ${argument}.attempts then 1
      when ${argument}.summary is null and ${argument}.event_version = ${argument}.version and ${argument}.event_attempts > 0
           and ${argument}.retryable_attempt is null then 2
      when ${argument}.rejected_by is null or ${argument}.event_version is not null then 0
      when ${argument}.wish is null then 3 else 4 end)
