-- One checkpoint for advance.sql. :ord is its number in the result. :last_position (-1 for none), :last_at (publication time in
-- microseconds) and :last_event describe its last record. The raised and passed ranges index the arrays of gates, from 1.
-- :acknowledged is the number of gates that it raises or confirms.
checkpoint as (
    select :attachment::integer as attachment, :epoch::text as epoch, :resource::text as resource, :node::bigint as node,
           :token::bigint as token, :stream::integer as stream, :partition::integer as partition, :step::bigint as step,
           :position::bigint as position, :applied::bigint as applied, :gated::bigint as gated, :skipped::bigint as skipped,
           :filtered::bigint as filtered, :parked::bigint as parked, :discarded::bigint as discarded, :lost::bigint as lost,
           :from_step::bigint as from_step, :from_position::bigint as from_position, :last_position::bigint as last_position,
           :last_at::bigint as last_at,
           :last_event::text as last_event, :ord::integer as ord, :raised_from::integer as raised_from, :raised_to::integer as raised_to,
           :passed_from::integer as passed_from, :passed_to::integer as passed_to, :acknowledged::integer as acknowledged
)
