-- Reads the limits of the attached children.
-- Parameters: none
-- Reads: rate_limit, attachment (small); rate_schedule by primary key · Locks: nothing
select l.child, l.scope, coalesce(l.tenant, '') as tenant, coalesce(l.instance, '') as instance, l.rate, l.declared, l.overridden,
       l.throttled
  from ${schema}.rate_limits l
