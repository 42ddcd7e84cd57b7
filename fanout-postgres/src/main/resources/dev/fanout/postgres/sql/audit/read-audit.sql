-- Reads an audit's checkpoint and requests. Times are in microseconds.
-- Parameters: 1 name
-- Reads: audit_run by primary key; audit_finding by a range of its primary key · Locks: nothing
select (extract(epoch from pg_catalog.clock_timestamp()) * 1000000)::bigint as now,
       (select count(*) from ${schema}.audit_finding f where f.audit = r.name) as stored,
       r.shadow, r.state, r.error, r.repair_refusal, r.repaired, r.requested_pass, r.requested_cap, r.pass, r.epoch, r.phase, r.position,
       r.limitations, r.checked, r.skipped, r.repaired_in_pass, r.unlisted, r.last_unlisted,
       (extract(epoch from r.max_age) * 1000000)::bigint as max_age,
       (extract(epoch from r.started_at) * 1000000)::bigint as started_at,
       (extract(epoch from r.last_pass_started_at) * 1000000)::bigint as last_pass_started_at,
       (extract(epoch from r.last_pass_completed_at) * 1000000)::bigint as last_pass_completed_at,
       r.repairable, r.last_pass, r.last_pass_checked, r.last_pass_skipped
  from ${schema}.audit_run r
 where r.name = ?
