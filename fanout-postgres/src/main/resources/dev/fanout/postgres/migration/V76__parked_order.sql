-- Lets a page of parked entities, and the oldest requests, be read without sorting all of a child's rows. Lets a poll
-- for due retries skip the entities that are not due.
--
-- Nodes of the previous release keep working.

-- The upgrade holds its locks while an index is built, so only a small table gets them here. The statements work without them.
do $$
begin
    if pg_catalog.pg_relation_size('${schema}.parked_entity') <= 16 * 1024 * 1024 then
        -- Every row meets the condition. It keeps the planner from probing this index for one entity when the statistics show no rows.
        create index if not exists parked_entity_order on ${schema}.parked_entity (attachment, parked_at, entity_no)
            where parked_at > '-infinity';
        create index if not exists parked_entity_request on ${schema}.parked_entity (attachment, partition, (wish_up_to = 0), asked_at, entity_no)
            where wish is not null;
        create index if not exists parked_entity_retry on ${schema}.parked_entity
            (attachment, coalesce(automatic_attempt = attempts, false), scheduled_retries, last_tried_at)
            where wish is null and (retryable_attempt = attempts or automatic_attempt = attempts);
    end if;
end
$$;
