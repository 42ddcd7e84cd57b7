-- Cancels a child's rebuild. An in-place rebuild ends; any other must still drop its generation.
-- Parameters: 1 child
-- Writes: rebuild · Locks: that row · Index: rebuild_child_key
-- Returns, if a rebuild was running, the name of the generation's attachment (null if in place).
update ${schema}.rebuild r
   set cancelled = true,
       state = case r.form when 'IN_PLACE' then 'CANCELLED' else 'DROPPING' end,
       ended_at = case r.form when 'IN_PLACE' then pg_catalog.clock_timestamp() end
 where r.child = ? and r.state in ('EMPTYING', 'FILLING', 'COMPARING')
returning case when r.form <> 'IN_PLACE' then r.child || '@' || r.generation end
