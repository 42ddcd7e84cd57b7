-- Reads the state of each documents definition.
-- Parameters: none
-- Reads: the view document_status · Locks: nothing
select s.definition, s.documents, s.changes, (extract(epoch from s.late) * 1000)::bigint as late,
       (extract(epoch from s.refreshed_at) * 1000000)::bigint as refreshed_at,
       s.refreshes, s.refresh_done, s.refresh_total, s.held_deletions, s.failing,
       (extract(epoch from s.sweep_age) * 1000)::bigint as sweep_age, s.sweep_repairs
  from ${schema}.document_status s
 order by s.definition collate "C"
