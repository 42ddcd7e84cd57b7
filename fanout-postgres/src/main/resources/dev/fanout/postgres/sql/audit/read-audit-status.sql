-- Reads the state of each audit. Times are in microseconds.
-- Parameters: none
-- Reads: the view audit_status, which counts each audit's stored findings · Locks: nothing
select r.name, r.shadow, r.state, r.missing, r.different, r.excess, r.repaired, r.progress, r.error, r.repair_refusal, r.overdue,
       (extract(epoch from r.age) * 1000000)::bigint as age,
       (extract(epoch from r.last_pass_started_at) * 1000000)::bigint as last_pass_started_at,
       (extract(epoch from r.last_pass_completed_at) * 1000000)::bigint as last_pass_completed_at,
       r.limitations, r.repairable, r.last_pass, r.last_pass_checked, r.last_pass_skipped
  from ${schema}.audit_status r
 order by r.name collate "C"
