-- Writes the checkpoints of several children. Each checkpoint stores its cursor row and gates, or nothing. A refused
--   checkpoint does not affect the others. Like advance-new.sql, fails if a gate version exists.
-- Each parameter of fragment/checkpoint-row.sql is an array here, with one element per checkpoint.
-- Returns, reads, writes and locks what fragment/advance.sql describes.
-- MUST sort by resource, bytewise: raise-tokens.sql locks the leases in that order.
-- MUST NOT receive two checkpoints of one child's partition: both would be reported as written.
-- Why not FROM unnest(..): it builds a row store for each array.
with checkpoint as materialized (
    select * from (
    select unnest(:attachment::integer[]) as attachment, unnest(:epoch::text[]) as epoch, unnest(:resource::text[]) as resource,
           unnest(:node::bigint[]) as node, unnest(:token::bigint[]) as token, unnest(:stream::integer[]) as stream,
           unnest(:partition::integer[]) as partition, unnest(:step::bigint[]) as step, unnest(:position::bigint[]) as position,
           unnest(:applied::bigint[]) as applied, unnest(:gated::bigint[]) as gated, unnest(:skipped::bigint[]) as skipped,
           unnest(:filtered::bigint[]) as filtered, unnest(:parked::bigint[]) as parked, unnest(:discarded::bigint[]) as discarded,
           unnest(:lost::bigint[]) as lost, unnest(:from_step::bigint[]) as from_step, unnest(:from_position::bigint[]) as from_position,
           unnest(:last_position::bigint[]) as last_position, unnest(:last_at::bigint[]) as last_at, unnest(:last_event::text[]) as last_event,
           unnest(:ord::integer[]) as ord, unnest(:raised_from::integer[]) as raised_from, unnest(:raised_to::integer[]) as raised_to,
           unnest(:passed_from::integer[]) as passed_from, unnest(:passed_to::integer[]) as passed_to,
           unnest(:acknowledged::integer[]) as acknowledged) s
     order by s.resource collate "C"
), ${include:advance}
