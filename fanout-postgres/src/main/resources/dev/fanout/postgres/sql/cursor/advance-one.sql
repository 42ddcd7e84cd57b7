-- Writes one checkpoint: its cursor row and gates, or nothing. Scalar parameters are cheaper than the arrays of advance-many.sql.
-- Parameters: 1 attachment · 2 epoch · 3 resource · 4 node · 5 token · 6 stream · 7 partition · 8 step · 9 position
--   · 10 applied · 11 gated · 12 skipped · 13 filtered · 14 parked · 15 discarded · 16 lost · 17 previous step
--   · 18 previous position · 19 position of the last record, -1 for none · 20 its publication time (microseconds)
--   · 21 its event id · 22 the checkpoint's number in the result · 23, 24 first and last index of its gates to add, from 1
--   · 25, 26 the same for its gates to remove · 27 to 31 as in fragment/advance.sql
-- Returns, reads, writes and locks what fragment/advance.sql describes.
with checkpoint as (
    select ?::integer as attachment, ?::text as epoch, ?::text as resource, ?::bigint as node,
           ?::bigint as token, ?::integer as stream, ?::integer as partition, ?::bigint as step,
           ?::bigint as position, ?::bigint as applied, ?::bigint as gated, ?::bigint as skipped,
           ?::bigint as filtered, ?::bigint as parked, ?::bigint as discarded, ?::bigint as lost,
           ?::bigint as from_step, ?::bigint as from_position, ?::bigint as last_position, ?::bigint as last_at,
           ?::text as last_event, ?::integer as ord, ?::integer as raised_from, ?::integer as raised_to,
           ?::integer as passed_from, ?::integer as passed_to
), ${include:advance}
