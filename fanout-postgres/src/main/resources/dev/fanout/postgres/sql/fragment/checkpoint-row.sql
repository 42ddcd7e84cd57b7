-- One checkpoint for advance.sql. Takes parameters 1 to 26 of advance-one.sql.
checkpoint as (
    select ?::integer as attachment, ?::text as epoch, ?::text as resource, ?::bigint as node,
           ?::bigint as token, ?::integer as stream, ?::integer as partition, ?::bigint as step,
           ?::bigint as position, ?::bigint as applied, ?::bigint as gated, ?::bigint as skipped,
           ?::bigint as filtered, ?::bigint as parked, ?::bigint as discarded, ?::bigint as lost,
           ?::bigint as from_step, ?::bigint as from_position, ?::bigint as last_position, ?::bigint as last_at,
           ?::text as last_event, ?::integer as ord, ?::integer as raised_from, ?::integer as raised_to,
           ?::integer as passed_from, ?::integer as passed_to
)
