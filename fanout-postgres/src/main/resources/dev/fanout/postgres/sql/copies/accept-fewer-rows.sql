-- Lets a blue/green rebuild switch to copies that have fewer rows than their tables.
-- Writes: rebuild · Locks: that row · Index: rebuild_child_key
-- Returns a row if such a rebuild has yet to switch.
update ${schema}.rebuild r
   set accepts_fewer_rows = true, cause = case when r.blocked_by is null then r.cause end, blocked_by = null,
       switch_attempts = 0, next_switch_at = null
 where r.child = :child and r.form = 'BESIDE' and r.state = 'FILLING'
returning r.no
