-- Lists a definition's unfinished refreshes. Those that need an operator come first.
-- Parameters: 1 definition · 2 limit
-- Reads: the view document_refreshes · Locks: nothing
select r.refresh, r.reason, r.state, r.done, r.total, case r.state when 'held' then r.held_deletions else 0 end as held_deletions,
       (extract(epoch from r.requested_at) * 1000000)::bigint as requested_at, r.error
  from ${schema}.document_refreshes r
 where r.definition = ?
 order by (r.state = 'held' or r.error is not null) desc, r.refresh
 limit ?
