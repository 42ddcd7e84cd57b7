-- Audits: the views for operators.

create or replace view ${schema}.audit_status as
select r.name, r.shadow,
       case when r.seen_at < clock_timestamp() - interval '1 minute' then 'stopped' else r.state end as state,
       f.missing + greatest(r.unlisted[1], r.last_unlisted[1]) as missing,
       f.different + greatest(r.unlisted[2], r.last_unlisted[2]) as different,
       f.excess + greatest(r.unlisted[3], r.last_unlisted[3]) as excess,
       r.repaired, r.checked as progress,
       r.last_pass, r.last_pass_started_at, r.last_pass_completed_at, r.last_pass_checked, r.last_pass_skipped,
       greatest(clock_timestamp() - coalesce(r.last_pass_completed_at, r.created_at), '0') as age,
       r.error, r.repair_refusal, r.limitations,
       clock_timestamp() - coalesce(r.last_pass_completed_at, r.created_at) > r.max_age as overdue,
       r.repairable
  from ${schema}.audit_run r
 cross join lateral (select count(*) filter (where k.kind = 'missing') as missing,
                            count(*) filter (where k.kind = 'different') as different,
                            count(*) filter (where k.kind = 'excess') as excess
                       from ${schema}.audit_finding k where k.audit = r.name) f;

create or replace view ${schema}.audit_findings as
select f.audit, f.kind, f.key, f.tenant, f.entity_type, f.entity_id, f.fields, f.found_at from ${schema}.audit_finding f;
