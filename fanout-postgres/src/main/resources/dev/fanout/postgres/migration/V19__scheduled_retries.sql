-- fanout: retry schedules. The new columns have constant defaults, so no table is rewritten.
-- scheduled_retries counts the automatic requeues. A schedule applies to a row while retryable_attempt equals attempts. Outcome.park
-- breaks that equality, and so does any failure that an earlier release records, because it may have been an Outcome.park.

alter table ${schema}.parked_entity add column scheduled_retries integer not null default 0, add column retryable_attempt integer;
alter table ${schema}.queue_block add column scheduled_retries integer not null default 0;
alter table ${schema}.queue_held add column scheduled_retries integer not null default 0, add column retryable_attempt integer;
