-- Calls a child's rebuild off: one in place is over, any other has its copy to drop.
-- Parameters: 1 child
-- Writes: rebuild · Locks: that row · Index: rebuild_child_key
-- Returns, if one was under way, the name of the copy's attachment, or null for one in place.
update ${schema}.rebuild r
   set cancelled = true,
       state = case r.form when 'IN_PLACE' then 'CANCELLED' else 'DROPPING' end,
       ended_at = case r.form when 'IN_PLACE' then pg_catalog.clock_timestamp() end
 where r.child = ? and r.state in ('EMPTYING', 'FILLING', 'COMPARING')
returning case when r.form <> 'IN_PLACE' then r.child || '@' || r.generation end
