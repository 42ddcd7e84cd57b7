-- A number that changes with any rate of an attached child; 0 if there is none.
select coalesce(sum(r.stamp), 0)::bigint
  from ${schema}.rate_limit r
 where exists (select from ${schema}.attachment a where a.child = r.child and a.detached_at is null)
