-- Stores why a blue/green rebuild does not switch, or clears the reason. Writes only a change, because the coordinator polls.
-- The cause of a failed attempt (copies/store-attempt.sql) stays until the next attempt has ended.
-- Parameters: 1 text or null · 2 rebuild
-- Writes: rebuild by primary key · Locks: that row
update ${schema}.rebuild r
   set cause = n.cause, blocked_by = null
  from (values (?::text)) n (cause)
 where r.no = ? and r.state = 'FILLING' and r.cause is distinct from n.cause and (n.cause is not null or r.blocked_by is null)
