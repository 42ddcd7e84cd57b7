-- Lets a job delete, or holds it. A held job is examined again, because it ends once none of its deletions is left.
-- Parameters: 1 deletions · 2 allowed · 3 job
update ${schema}.document_job j
   set deletions = p.deletions, confirmed = p.allowed, state = case when p.allowed then 'running' else 'held' end,
       served_at = clock_timestamp(), not_before = case when p.allowed then j.not_before else clock_timestamp() + interval '30 seconds' end
  from (select ?::bigint, ?::boolean) p (deletions, allowed)
 where j.no = ?
