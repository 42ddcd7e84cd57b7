-- Requests a new pass, and returns its number. A request without a cap keeps the unused cap of an unfulfilled one.
-- Parameters: 1 the cap of a repair, or 0 · 2 name
-- Writes: audit_run by primary key · Locks: that row
update ${schema}.audit_run r
   set requested_pass = greatest(r.pass, r.requested_pass) + 1,
       requested_cap = coalesce(nullif(?::integer, 0),
                                case when r.requested_pass <= coalesce(r.last_pass, 0) then 0
                                     when r.requested_pass > r.pass then r.requested_cap
                                     else greatest(0, r.requested_cap - r.repaired_in_pass) end)
 where r.name = ?
returning r.requested_pass
