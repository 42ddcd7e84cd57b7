-- Stores why a blue/green rebuild does not switch, or clears the reason. Writes only a change, because the coordinator polls.
-- Parameters: 1 text or null · 2 rebuild
-- Writes: rebuild by primary key · Locks: that row
update ${schema}.rebuild r
   set cause = n.cause
  from (values (?::text)) n (cause)
 where r.no = ? and r.state = 'FILLING' and r.cause is distinct from n.cause
