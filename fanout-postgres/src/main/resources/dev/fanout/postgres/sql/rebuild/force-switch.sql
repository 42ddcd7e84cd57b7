-- Lets a blue/green rebuild switch to an incomplete generation.
-- Parameters: 1 child
-- Writes: rebuild · Locks: that row · Index: rebuild_child_key
-- Returns a row if such a rebuild has yet to switch.
update ${schema}.rebuild r
   set forced = true, cause = null, blocked_by = null, switch_attempts = 0, next_switch_at = null
 where r.child = ? and r.form = 'BESIDE' and r.state = 'FILLING'
returning r.no
