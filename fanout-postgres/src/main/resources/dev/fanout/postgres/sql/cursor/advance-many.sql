-- Writes the checkpoints of several children. Each checkpoint stores its cursor row and gates, or nothing. A refused
--   checkpoint does not affect the others. Like advance-new.sql, fails if a gate version exists.
-- Parameters: as in advance-one.sql, but 1 to 26 are arrays with one element per checkpoint
-- Returns, reads, writes and locks what fragment/advance.sql describes.
-- MUST sort by resource, bytewise: raise-tokens.sql locks the leases in that order.
-- MUST NOT receive two checkpoints of one child's partition: both would be reported as written.
-- Why not FROM unnest(..): it builds a row store for each array.
with checkpoint as materialized (
    select * from (
    select unnest(?::integer[]) as attachment, unnest(?::text[]) as epoch, unnest(?::text[]) as resource,
           unnest(?::bigint[]) as node, unnest(?::bigint[]) as token, unnest(?::integer[]) as stream,
           unnest(?::integer[]) as partition, unnest(?::bigint[]) as step, unnest(?::bigint[]) as position,
           unnest(?::bigint[]) as applied, unnest(?::bigint[]) as gated, unnest(?::bigint[]) as skipped,
           unnest(?::bigint[]) as filtered, unnest(?::bigint[]) as parked, unnest(?::bigint[]) as discarded,
           unnest(?::bigint[]) as lost, unnest(?::bigint[]) as from_step, unnest(?::bigint[]) as from_position,
           unnest(?::bigint[]) as last_position, unnest(?::bigint[]) as last_at, unnest(?::text[]) as last_event,
           unnest(?::integer[]) as ord, unnest(?::integer[]) as raised_from, unnest(?::integer[]) as raised_to,
           unnest(?::integer[]) as passed_from, unnest(?::integer[]) as passed_to) s
     order by s.resource collate "C"
), ${include:advance}
