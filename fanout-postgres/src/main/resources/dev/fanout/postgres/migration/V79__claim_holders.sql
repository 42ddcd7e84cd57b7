-- Lets a consumer claim ahead of its threads without taking more places of the in-flight limit.
--
-- Nodes of the previous release keep working. They count a place for each item, and their claims drop the column's value.

-- Who holds each item, or one for all: a random number * 2048 + 1024 if it was claimed ahead + the holder's threads. With 0 or null, the
-- item takes a place of its own.
alter table ${schema}.queue_flight add column holders bigint[];

-- Lets the search for problems count parked entities without reading them all. The upgrade holds its locks while an index is built, so
-- only a small table gets it here. The statements work without it. Every row meets the condition, as in parked_entity_order.
do $$
begin
    if pg_catalog.pg_relation_size('${schema}.parked_entity') <= 16 * 1024 * 1024 then
        create index if not exists parked_entity_state on ${schema}.parked_entity
            (attachment,
             (case when automatic_attempt = attempts then 1
                   when summary is null and event_version = version and event_attempts > 0 and retryable_attempt is null then 2
                   when rejected_by is null or event_version is not null then 0 when wish is null then 3 else 4 end),
             scheduled_retries, last_tried_at)
            where last_tried_at > '-infinity';
    end if;
end
$$;

-- The attempt whose lease expires, or has expired, without a counted failure.
alter table ${schema}.queue_held add column uncounted_attempt integer;

-- Whether the item had no cause at its last claim, and that claim was ahead of its consumer's threads.
alter table ${schema}.queue_held add column claimed_ahead boolean;

-- The functions gain a parameter with a default, so the previous release's calls still find them.
drop function if exists ${schema}.claim_instances(bigint[], integer, interval, integer, text, interval);
drop function if exists ${schema}.claim_instance(bigint, integer, interval, integer, text, interval);
${define:hold_entity}
${define:claim_instance}
${define:claim_instances}
${grant:execute on claim_instance like hold_items}
${grant:execute on claim_instances like hold_items}

-- The problems' texts change, and the columns stay.
${define:document_problems}
${define:document_orphans}

-- Lists an event that is parked ahead of the cursor once.
${define:divergence}
