-- Reads up to 1,000 reported problems that have not expired, errors first.
-- Parameters: none
-- Reads: problem (small) · Locks: nothing · Index: none needed
select p.kind, p.subject, p.severity, p.cause, p.remedy
  from ${schema}.problem p
 where p.expires_at > pg_catalog.clock_timestamp()
 order by p.severity, p.kind, p.subject
 limit 1000
